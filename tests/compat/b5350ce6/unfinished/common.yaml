precision: fp32
train: {steps: 4}
batch: {global: 1}
data: {train: packed, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: mse, lpips: off, warp: off, flow: off}
optimizer: {lr: 2.0e-2, warmup: 0, eps: 1.0e-5, ema: 0.5}
