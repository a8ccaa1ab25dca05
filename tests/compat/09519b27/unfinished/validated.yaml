output: validated
start: base
head_map: all_global
precision: fp32
train: {parts: all, steps: 4, validate_every: 2, validation_frames: 5}
batch: {global: 2, micro: 1}
data: {train: videos, validation: held, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: auto}
degradation: resize.yaml
loss: {latent: off, pixel: mse, lpips: off, warp: off, flow: off}
optimizer: {rate: 1.0e-2, warmup: 1, ema: off}
