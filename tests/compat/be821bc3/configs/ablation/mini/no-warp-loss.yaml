# Table 3d: all losses but the warp loss.
base: baseline.yaml
output: runs/ablation/mini/no-warp-loss
loss: {warp: off}
