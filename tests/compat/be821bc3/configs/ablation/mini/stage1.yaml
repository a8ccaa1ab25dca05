# Table 3c: stage 1 degradations only.
base: baseline.yaml
output: runs/ablation/mini/stage1
data: {train: runs/mini-samples/stage1}
degradation: stage1
