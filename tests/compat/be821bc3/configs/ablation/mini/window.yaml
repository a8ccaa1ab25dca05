# Table 3a: all heads use window attention.
base: baseline.yaml
output: runs/ablation/mini/window
head_map: all_window
