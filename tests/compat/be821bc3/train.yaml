output: run
start: start
head_map: all_global
seed: 5
precision: fp32
train: {parts: all, steps: 2, save_every: 2, keep_last: 1, validate_every: 100000}
batch: {global: 2, micro: 1}
data: {train: samples, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, gradient: 0.1, lpips: off, warp: off, flow: off}
optimizer: {rate: 3.0e-2, warmup: 1, ema: 0.5}
