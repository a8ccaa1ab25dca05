# Both stages of oasis-small: the paper's four losses through the frozen decoder. `train` sets the paths.
base: mini-stage1.yaml
precision: fp32
train: {steps: 1400, clean_fraction: 0.12}
data: {width: 128, height: 128}
loss:
  latent: 0.5
  pixel_weight: 10             # LPIPS on one crop is noisy, so the other terms weigh more than in the paper
  gradient: 2                  # penalises steps at the borders of tokens
  lpips: vgg
  lpips_frames: 1
  lpips_crop: 80
  warp: 2
optimizer: {rate: 4.0e-4, clip: 0.5}
