output: scored
start: base
head_map: all_global
projector_init: keep
precision: fp32
lora: {rank: 1}
adapter: {name: shift, gain: 0.5}
custom: {size: 64}
train: {steps: 4, validate_every: 2, best_metric: set/mae}
batch: {global: 1}
data: {frames: 5, width: 64, height: 64, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: mse, lpips: off, warp: off, flow: off}
optimizer: {lr: 2.0e-2, warmup: 0, eps: 1.0e-5, ema: 0.9, schedule: constant}
evaluation: {datasets: [set], metrics: [psnr, mae]}
