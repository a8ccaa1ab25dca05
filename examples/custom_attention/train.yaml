# Fine-tunes the transformer of a small model for its new head map. Set start and data.train.
output: run
head_map: routing/head_map.yaml
precision: fp32
train: {parts: dit, steps: 200}
batch: {global: 2}
data: {frames: 5, width: 128, height: 128, margin: 1.0, extra_frames: 0}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, lpips: off, warp: off}
optimizer: {lr: 1.0e-4, warmup: 0, ema: off}
