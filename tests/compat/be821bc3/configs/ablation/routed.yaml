# Routed heads: the start model's head map or, if it has none, one computed before training.
base: baseline.yaml
output: runs/ablation/routed
head_map: start
