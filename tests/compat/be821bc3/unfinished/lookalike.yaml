base: stage1.yaml
output: lookalike
precision: fp32
train: {steps: 4, validation_frames: 5}
batch: {global: 1, micro: 1}
data: {train: videos, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1, validation: held, check_content: true}
degradation: bicubic
optimizer: {warmup: 1, schedule: constant, ema: off}
start: start
head_map: all_global
projector_init: keep
loss: {latent: off, lpips: off, warp: off}
