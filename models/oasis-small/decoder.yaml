# The decoder of oasis-small, on noisy latents of wan-mini's frozen encoder. `train` sets the paths.
base: mini-decoder.yaml
latent_noise: 0.15             # less passes on the DiT's errors, and more smooths texture
precision: fp32
train: {steps: 6000}
batch: {global: 3, micro: 3}
data: {width: 96, height: 96}
loss:
  pixel_weight: 2
  gradient: off
  lpips: vgg
  lpips_trunk: vgg16-397923af.pth
  lpips_linear: LPIPS_v0.1_vgg-a78928a0.pth
  lpips_crop: 80               # its random position prevents a 4-pixel grid, as loss.shift does
optimizer: {rate: 3.0e-4, muon: 1.5e-3}
