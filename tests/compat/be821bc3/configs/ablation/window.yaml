# All heads use window attention.
base: baseline.yaml
output: runs/ablation/window
head_map: all_window
