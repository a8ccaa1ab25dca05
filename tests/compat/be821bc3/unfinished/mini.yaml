base: mini-stage1.yaml
output: mini
precision: fp32
train: {steps: 4, validation_frames: 5}
batch: {global: 1, micro: 1}
data: {train: videos, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
optimizer: {warmup: 1, schedule: constant, ema: off}
lora: {rank: 1, targets: [self_attn.v]}
loss: {warp: off}
