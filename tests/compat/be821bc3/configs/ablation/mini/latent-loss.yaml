# Table 3d: the latent loss only.
base: baseline.yaml
output: runs/ablation/mini/latent-loss
loss: {pixel: off, lpips: off, warp: off}
