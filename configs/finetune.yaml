# Fine-tunes the default model on your own videos, photos or LQ/HQ pairs.
# With 384x384 clips, that takes about ten minutes on two cores.
#   oasis-train --config finetune.yaml --set data.train=my-videos
output: runs/finetune
start: oasis-small-v3
head_map: all_window           # as good as routed heads at this size, and faster
projector: frozen              # it is exact; a projector that learns mixes frames
precision: fp32
degradation: finetune          # or light, stage1, or your own file; it is not applied to pairs
train:
  steps: 500
  parts: all                   # the DiT and the decoder
  decoded_frames: 2            # of each sample, which makes a step cheaper
  clean_fraction: 0.35         # these samples get a bicubic downscale of HQ as their LQ, so that clean input
                               # is not smoothed. That includes pairs: set 0 to train only on your own LQ
  validate_every: 100
  keep_last: 1
batch: {global: 4, micro: 4}
data:
  frames: 5
  width: 128
  height: 128
  margin: 2
  extra_frames: 4
  turn: true
  shrink: 0.4
  threads: auto
  ahead: 8                     # also limits the loader threads, each of which decodes whole frames
loss:
  latent: off
  pixel: charbonnier
  gradient: 1
  equivariance: 0.6            # keeps the grid of the DiT's tokens out of the output
  lpips: off
  warp: off
  flow: off
optimizer: {lr: 2.0e-4, muon: 1.0e-3, warmup: 20, schedule: linear, beta2: 0.99, clip: 0.15, ema: off}
