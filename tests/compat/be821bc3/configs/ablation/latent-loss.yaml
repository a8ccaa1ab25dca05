# Latent loss only (eq. 8).
base: baseline.yaml
output: runs/ablation/latent-loss
loss: {pixel: off, lpips: off, warp: off}
