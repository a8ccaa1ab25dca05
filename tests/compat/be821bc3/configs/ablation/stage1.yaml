# Stage 1 degradations only.
base: baseline.yaml
output: runs/ablation/stage1
degradation: stage1
