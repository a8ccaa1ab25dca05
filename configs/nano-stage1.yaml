# Stage 1 for a small model that trains from scratch in minutes on two CPU cores, with no downloads.
#   build/bin/oasis-convert init --size nano models/nano
#   build/bin/oasis-train --config configs/nano-stage1.yaml --set data.train=FOLDER
# The keys are explained in docs/configuration.md.
output: runs/nano-stage1
start: models/nano
head_map: start
seed: 0
stage: 1
precision: auto

train: {parts: all, steps: 800, save_every: 200, keep_last: 2, validate_every: 400, validation_frames: 5}
batch: {global: 2, micro: 2}
data:
  stills: motion
  frames: 5
  width: 192
  height: 192
  margin: 1.0
  extra_frames: 0
  threads: 2
  ahead: 8
degradation: stage1
loss: {latent: off, pixel: charbonnier, gradient: 0.5, lpips: off, warp: 0.1, flow: dis, warp_reduction: mean_pairs}
optimizer: {rate: 1.0e-3, warmup: 50, schedule: cosine, weight_decay: 0.01, clip: 1.0, ema: 0.99}
