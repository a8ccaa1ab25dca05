# adapt.yaml in miniature. The first command makes its start model:
#   oasis-train --config mini-stage1.yaml --set encodes_lq=true --set head_map=all_global --out mini-encoder
#   oasis-train --config mini-adapt.yaml
# docs/training.md, "Start from a trained upscaler", has the conclusion.
base: mini-stage1.yaml
output: runs/mini-adapt
start: mini-encoder/model
rho: 0.4
projector_init: replace_encoder
lora: {rank: 32}
train: {steps: 150}
