# All heads use intra-frame attention.
base: baseline.yaml
output: runs/ablation/intra
head_map: all_intra
