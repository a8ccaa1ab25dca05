output: equivariance
start: first/model
head_map: all_window
precision: fp32
train: {steps: 4, parts: all, decoded_frames: 2}
batch: {global: 2, micro: 2}
data: {train: videos, frames: 5, width: 96, height: 96, margin: 1, extra_frames: 0, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, gradient: 1, equivariance: 0.6, lpips: off, warp: off, flow: off}
optimizer: {rate: 1.0e-2, muon: 1.0e-2, warmup: 1, ema: off}
