# Trains an adapter on the sample clips. Run it in a checkout, or set the three paths.
output: runs/adapter
precision: fp32
train: {steps: 100, validate_every: 50, validation_frames: 5}
batch: {global: 2}
data: {train: samples/train, validation: samples/sample.mp4, frames: 5, width: 128, height: 128, margin: 1.0, extra_frames: 0}
degradation: bicubic
loss: {latent: 0.01, pixel: charbonnier, lpips: off, warp: off}
optimizer: {lr: 1.0e-3, warmup: 0, ema: 0.9}
custom:
  base: models/oasis-small-v3  # a model folder; it stays frozen, and upscaling needs it too
  width: 32                    # hidden channels of the adapter
