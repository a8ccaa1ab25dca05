# The one run of oasis-small-v2. `train` sets the paths, and what changes from phase to phase.
head_map: start
projector: frozen              # it is exact: a linear projector that learns mixes frames
precision: fp32
train:
  parts: all
  decoded_frames: 2            # the fewest that the warp loss can compare
  clean_fraction: 0.06
  save_every: 250
  keep_last: 2
batch: {global: 6, micro: 6}
data: {frames: 9, width: 112, height: 112, turn: true, threads: 1}
degradation: bicubic           # not used, since the samples are packed
loss:
  latent: 0.02                 # an MSE, which a few saturated drawings would otherwise dominate
  pixel: charbonnier           # unlike MSE, it sees a faint ghost
  gradient: 1
  equivariance: 0.4
  lpips: off
  lpips_trunk: vgg16-397923af.pth
  lpips_linear: LPIPS_v0.1_vgg-a78928a0.pth
  lpips_frames: 1
  lpips_crop: 64
  warp: 0.1
  flow: dis
  warp_reduction: mean_pairs
optimizer:
  rate: 4.0e-4
  muon: 1.0e-3
  schedule: linear
  schedule_steps: 24000
  beta2: 0.99
  weight_decay: 0.02
  clip: 0.15
  ema: off
