output: latent
start: base
head_map: all_global
timestep: 556
precision: fp32
train: {steps: 4, validate_every: 2, validation_frames: 5}
batch: {global: 2, micro: 1}
data: {train: videos, validation: held, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {latent: 1, pixel: off, lpips: off, warp: off, flow: off}
optimizer: {rate: 1.0e-2, warmup: 1, ema: off}
