# Stage 1 of the fast recipe: only the latent loss, so the decoder does not run (docs/training.md).
#   oasis-train --config fast-stage1.yaml --set data.validation=videos/val
# Its quality is untested.
base: stage1.yaml              # supplies every key that is not set here
output: runs/fast-stage1

train: {steps: 10000, keep_last: 1}
loss: {pixel: off, lpips: off, warp: off, flow: off}
optimizer: {ema: off}
