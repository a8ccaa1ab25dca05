# The other reading of eq. 10: the paper's 0.1, summed over the 32 frame pairs of 17 frames.
base: baseline.yaml
output: runs/ablation/mini/warp-sum
loss: {warp: 3.2}
