# OASIS stage 1 (arXiv 2509.23980, section 4.1): degradations are constant within each clip.
#   oasis-train --config stage1.yaml --set data.train=videos --device cuda
# See docs/training.md. docs/configuration.md explains every key, and gives the default of those left out.

# The paper's recipe. A section ends with the few values that are ours.
start: models/oasis-wan-1.3b   # converted from the installed Wan2.1 if it is missing
head_map: start                # an untrained model is first routed, and 40% of its heads stay global
degradation: stage1            # configs/degrade/stage1.yaml

batch:
  global: 8                    # samples per step, over all GPUs

optimizer:                     # AdamW
  rate: 1.0e-4                 # the learning rate; also spelled lr
  beta1: 0.9
  beta2: 0.999

train:
  steps: 25000
  validate_every: 1000         # ours: on the clips in data.validation, if that is set

data:
  frames: 17
  width: 640                   # the crop, in HQ pixels
  height: 320
  stills: skip                 # ours: photos are not used
  threads: auto                # ours: data loader threads
  ahead: auto                  # ours: samples to prefetch

loss:
  latent: 1.0                  # eq. 8
  pixel: mse                   # eq. 9, with LPIPS
  pixel_weight: 1.0
  lpips_weight: 1.0
  warp: 0.1                    # eq. 10
  flow: raft
  lpips_trunk: weights/vgg16-397923af.pth              # ours: --download-weights installs these three
  lpips_linear: weights/LPIPS_v0.1_vgg-a78928a0.pth
  raft: weights/raft-things.pth

# Ours.
output: runs/stage1            # receives checkpoints, logs and the final model/
precision: auto                # bf16 where the device has it, else fp32
projector_init: ridge          # fits a random projector to the Wan encoder before training
