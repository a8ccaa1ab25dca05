# Latent and perceptual losses (eq. 8 and 9), without the warp loss.
base: baseline.yaml
output: runs/ablation/no-warp-loss
loss: {warp: off}
