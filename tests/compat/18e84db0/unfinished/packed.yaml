output: run
network: {channels: 2, layers: 1}
precision: fp32
train: {steps: 2}
batch: {global: 1}
data: {train: packed, frames: 1, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {pixel: mse, lpips: off, warp: off}
