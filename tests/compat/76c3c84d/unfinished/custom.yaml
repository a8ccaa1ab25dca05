output: custom
precision: fp32
train: {steps: 4}
batch: {global: 2, micro: 1}
data: {train: packed, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {pixel: mse, lpips: off, warp: off, flow: off}
optimizer: {lr: 1.0e-2, warmup: 1, ema: 0.5, critic_lr: 2.0e-2, critic_updates: 3}
custom: {gain: 0.5}
