# What all trainings of oasis-tiny have in common; `train`, beside this file, lists them and says what
# differs. docs/configuration.md explains every key. Numbers are ours.
output: runs/oasis-tiny
start: runs/oasis-tiny/init
head_map: start
seed: 0
stage: 2
precision: auto

train: {parts: all, steps: 10000, condition_dropout: 0.1,
        save_every: 300, keep_last: 2, validate_every: 2000, validation_frames: 5}
batch: {global: 2, micro: 2}
data:
  train: runs/oasis-tiny/packed
  stills: motion
  frames: 9                             # cost as 12; 5 would cost as 8
  width: 192
  height: 192
  margin: 1.125
  extra_frames: 6
  turn: true
  threads: 1
  ahead: 6
degradation: stage2
loss: {latent: off, pixel: psnr, psnr_epsilon: 2.0e-2, psnr_luma: 0.75, gradient: off, lpips: off, warp: off, flow: off}
# At 1e-3 with a clip of 1 a step every few hundred throws the weights off.
optimizer: {rate: 6.0e-4, warmup: 100, schedule: cosine, weight_decay: 0.01, clip: 0.2, ema: 0.999}
