output: critic
network: {channels: 2, layers: 1}
precision: fp32
train: {steps: 4, validate_every: 2}
batch: {global: 1}
data: {train: videos, frames: 1, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {pixel: mse, lpips: off, warp: off}
optimizer: {lr: 2.0e-2, warmup: 0, eps: 1.0e-5, ema: off, schedule: constant}
evaluation: {datasets: [set], metrics: [psnr]}
