# Stage 1 of the paper's recipe on wan-mini, the bundled base model. It needs no GPU and no download.
#   oasis-train --config mini-stage1.yaml
# Every key here differs from stage1.yaml, for the reason beside it.
base: stage1.yaml
output: runs/mini-stage1
start: wan-mini                # copied to OUTPUT/start, where its projector is fitted
projector_init_samples: 32     # enough for a projector of 2,352 parameters

train:
  steps: 400                   # minutes on a CPU
  save_every: 200
  keep_last: 1
  validation_frames: 9
  clean_fraction: 0.15         # stage 1 degrades every clip, so a small model would blur clean input

batch: {global: 2, micro: 2}   # more steps in the same time

data:
  train: samples/train
  frames: 9                    # a fifteenth of the paper's crop
  width: 160
  height: 160
  margin: 1.0                  # degrading only the crop is four times as fast
  extra_frames: 0
  stills: motion               # photos, and half-size and turned crops, vary a small dataset
  shrink: 0.6
  turn: true
  ahead: 8                     # also limits the loader threads; a small model needs no more

loss:
  latent: 0.005                # the latent magnifies fine detail, so its MSE is the larger one
  lpips: off                   # needs a download
  gradient: 0.1                # in its place: it keeps edges and penalises a grid
  flow: dis                    # RAFT needs a download
  warp_reduction: mean_pairs   # the sum over pairs would outweigh the pixel loss

optimizer:
  rate: 1.0e-3                 # a small model needs, and tolerates, a higher learning rate
  warmup: 20
  schedule: linear             # decaying to 0 does in a short run what the EMA does in a long one
  ema: off
  beta2: 0.99                  # the first gradients are a thousand times the later ones; with the
  clip: 0.01                   # paper's values they would damp AdamW for the whole run
