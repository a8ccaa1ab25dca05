# Continues the bundled miniature with losses on latents only.
base: mini-stage2.yaml
output: runs/distillation
start: oasis-mini
train: {steps: 60}
loss: {latent: 0.005, pixel: off, gradient: off, warp: off}
optimizer:
  lr: 2.0e-5
  critic_lr: 1.0e-4
  critic_updates: 3            # the student moves in steps 3, 6, 9 and so on
  warmup: 0
  schedule: constant
custom:
  teacher: models/wan-mini     # a folder; the critic starts as a copy of it
  dmd_weight: 0.001
  flow_weight: 0.001
  critic_mb: 60                # an estimate of the critic's activations, for the memory plan
