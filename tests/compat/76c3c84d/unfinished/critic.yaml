output: critic
start: base
head_map: all_global
projector_init: keep
precision: fp32
train: {steps: 4}
batch: {global: 2, micro: 1}
data: {train: packed, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {latent: off, adversarial: 0.5, discriminator: 2, pixel: mse, lpips: off, warp: off, flow: off}
optimizer: {lr: 1.0e-2, warmup: 1, ema: off, critic_lr: 2.0e-2, critic_updates: 3}
