# Table 3a: all heads use intra-frame attention.
base: baseline.yaml
output: runs/ablation/mini/intra
head_map: all_intra
