# Pretrains the autoencoder of wan-mini, the bundled base model, on HQ clips alone.
#   oasis-convert init --size mini --precision bf16 runs/mini-initial
#   oasis-train --config mini-autoencoder.yaml --set data.train=FOLDER
# The keys are explained in docs/configuration.md.
output: runs/mini-autoencoder
start: runs/mini-initial
pretrain: autoencoder
precision: auto

train: {steps: 4000, save_every: 500, keep_last: 1}
batch: {global: 8, micro: 8}
data:
  train: samples/train
  stills: motion
  frames: 1                    # encoder and decoder treat each frame alike
  width: 128
  height: 128
  shrink: 0.6
  margin: 1.0
  extra_frames: 0
  turn: true
  threads: auto
  ahead: 16
degradation: bicubic           # the LQ frames are not used
loss:
  latent: 1.0                  # keeps the latent near plain downscaling, which a projector can match
  pixel: charbonnier
  gradient: 1.0
  lpips: off
  warp: off
optimizer: {rate: 3.0e-3, warmup: 50, schedule: linear, beta2: 0.99, weight_decay: 0, ema: off}
