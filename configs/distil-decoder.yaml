# Distils the Wan VAE decoder into a light decoder (docs/distillation.md, "A light decoder").
# This is not part of the paper, which only identifies the VAE decoder as the remaining bottleneck.
#   build/bin/oasis-convert student --model runs/stage2/model --widths 256,128,64,64 models/oasis-light
#   build/bin/oasis-train --config configs/distil-decoder.yaml --device cuda
# Keys without a comment are explained in docs/configuration.md.
output: runs/distil-decoder
start: models/oasis-light      # from oasis-convert student: trained projector and DiT, new decoder
head_map: start
seed: 0
stage: 1
precision: auto

distil:
  teacher: models/oasis-wan-1.3b  # its encoder computes the HQ latents, and its Wan decoder the
                                  # teacher frames
  share: 0.5                   # fraction of the loss computed against the teacher's frames; the
                               # rest is against HQ. With 0 the teacher's decoder is not used

train:
  parts: decoder               # required by distil
  steps: 50000
  save_every: 500
  keep_last: 3
  stop_after_skipped: 10
  recompute: auto
  rank_timeout_seconds: 30
  validate_every: 1000         # validates the full model: projector, DiT and new decoder
  validation_frames: 17

batch:
  global: 8
  micro: 2

data:
  # validation: data/val
  hdr: skip
  stills: motion
  frames: 17
  width: 384
  height: 256
  margin: 1.5
  extra_frames: 10
  flip: true
  threads: 8
  ahead: 16

degradation: stage2            # for the LQ frames that condition a light_conditional decoder

loss:
  latent: off                  # required by distil: the latent comes from the teacher
  pixel: charbonnier
  pixel_weight: 1.0
  gradient: 0.5
  lpips: vgg
  lpips_weight: 0.5
  lpips_trunk: weights/vgg16-397923af.pth
  lpips_linear: weights/LPIPS_v0.1_vgg-a78928a0.pth
  warp: off                    # a fixed latent causes little flicker
  flow: off
  # raft: weights/raft-things.pth
  warp_padding: border
  warp_reduction: mean_pairs
  occlusion: none

optimizer:                     # AdamW
  rate: 3.0e-4                 # learning rate; also spelled lr
  warmup: 500
  schedule: cosine
  # schedule_steps: 50000      # length of the schedule (default: train.steps)
  beta1: 0.9
  beta2: 0.999
  eps: 1.0e-8
  weight_decay: 0.01
  clip: 1.0
  ema: 0.999
