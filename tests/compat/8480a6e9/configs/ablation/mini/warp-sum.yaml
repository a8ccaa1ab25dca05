# The warp loss at the weight that sum_pairs gives it in the paper's 17 frames: 32 times the mean.
base: baseline.yaml
output: runs/ablation/mini/warp-sum
loss: {warp: 3.2}
