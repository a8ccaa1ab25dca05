# Makes an OASIS of a trained one-step upscaler that encodes its input (docs/training.md).
#   oasis-train --config adapt.yaml --set start=my-model --set data.train=videos
# These settings are untested at full size: they are a starting point, not a tuned recipe.
base: stage1.yaml              # supplies every key that is not set here
output: runs/adapt
start: my-model                # made by oasis-convert wan --trained; it stays unchanged, and
                               # supplies the timestep and sigma
rho: 0.4                       # the heads are routed on the encoder's latents; 40% stay global
projector_init: replace_encoder   # fit the projector to the encoder, and use it instead
lora: {rank: 32}               # the DiT is already trained, so only a LoRA learns

train: {steps: 2000, validate_every: 250}
optimizer: {schedule: linear, ema: off}   # decaying to 0 does in a short run what the EMA does
