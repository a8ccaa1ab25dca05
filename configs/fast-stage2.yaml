# Stage 2 of the fast recipe: a short run with all of the paper's losses (docs/training.md).
#   oasis-train --config fast-stage2.yaml --set data.validation=videos/val --set train.best_metric=lpips
# Its quality is untested.
base: stage2.yaml              # supplies every key that is not set here
output: runs/fast-stage2
start: runs/fast-stage1/model

train: {steps: 1000, validate_every: 100, keep_last: 1}
optimizer:
  rate: 2.5e-5                 # a quarter of the paper's learning rate
  schedule: linear             # decaying to 0 does in a short run what the EMA does in a long one
  ema: off
