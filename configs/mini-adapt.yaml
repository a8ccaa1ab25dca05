# adapt.yaml in miniature. The first command makes its start model:
#   oasis-train --config mini-stage1.yaml --set encodes_lq=true --set head_map=all_global --out mini-encoder
#   oasis-train --config mini-adapt.yaml
# For the table in docs/method.md, all runs had seeds 0 to 2, fp32, and crops of 5 frames of 96x96
# from 400 packed samples of 19 videos and 23 photos. The controls are mini-stage1.yaml. Scores are
# of 24 crops of 5 frames of 160x160 from four held-out videos, degraded as in stage 1. Times are of
# oasis-bench model on 33 LQ frames of 64x64, in fp32 on one shared AMD EPYC core.
base: mini-stage1.yaml
output: runs/mini-adapt
start: mini-encoder/model
rho: 0.4
projector_init: replace_encoder
lora: {rank: 32}
train: {steps: 150}
