# Trains the network on the sample clips. Run it in a checkout, or set the two paths.
output: runs/custom
precision: fp32
train: {steps: 400, validate_every: 200, validation_frames: 5}
batch: {global: 4, micro: 4}
data: {train: samples/train, validation: samples/sample.mp4, frames: 5, width: 128, height: 128, margin: 1.0, extra_frames: 0}
degradation: bicubic
loss: {pixel: charbonnier, lpips: off, warp: off}
optimizer: {lr: 1.0e-3, warmup: 0, ema: 0.9}
custom:
  width: 32  # hidden channels
