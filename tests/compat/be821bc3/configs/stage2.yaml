# OASIS stage 2 (arXiv 2509.23980, section 4.1): degradations vary from frame to frame.
# Run: oasis-train --config configs/stage2.yaml --device cuda      (docs/training.md)
base: stage1.yaml              # supplies every key that is not set here
output: runs/stage2
start: runs/stage1/model       # the result of stage 1; the optimizer state and EMA are reset
projector_init: keep
stage: 2
degradation: stage2
