# Table 3a: the heads are routed before training.
base: baseline.yaml
output: runs/ablation/mini/routed
head_map: start
