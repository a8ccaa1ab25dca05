# Stage 2 of the paper's recipe, on the result of mini-stage1.yaml, which explains the values that
# both files share.
#   oasis-train --config mini-stage2.yaml
base: stage2.yaml
output: runs/mini-stage2
start: runs/mini-stage1/model
train: {steps: 100, save_every: 200, keep_last: 1, validation_frames: 9, clean_fraction: 0.15}
batch: {global: 2, micro: 2}
data:
  train: samples/train
  frames: 9
  width: 160
  height: 160
  margin: 1.0
  extra_frames: 0
  stills: motion
  shrink: 0.6
  turn: true
  ahead: 8
loss: {latent: 0.005, lpips: off, gradient: 0.1, flow: dis, warp_reduction: mean_pairs}
optimizer:
  rate: 3.0e-4                 # lower than in stage 1, whose result a short run could not regain
  warmup: 20
  schedule: linear
  ema: off
  beta2: 0.99
  clip: 0.01
