# Stage 1 with the settings of LSGQuant, which shares three authors with the paper and seems to
# share its code. That OASIS used them too is an inference (docs/method.md).
#   oasis-train --config stage1-lsgquant.yaml
base: stage1.yaml              # supplies every key that is not set here
output: runs/stage1-lsgquant

timestep: 556                  # what the index 799 means in its schedule, after rounding to bf16
sigma: 0.5555556               # 5/9

data:
  flip: false

loss:
  pixel_weight: 0.25           # its MSE is of frames in [0, 1], ours in [-1, 1]
  lpips: alex                  # oasis-models get lpips-alex
  lpips_trunk: weights/alexnet-owt-7be5be79.pth
  lpips_linear: weights/LPIPS_v0.1_alex-df73285e.pth
  warp: 0.00588                # 0.1 / 17, since it divides the sum by the number of frames
  warp_reduction: sum_pairs
  occlusion: fb                # approximates its mask
  warp_padding: zeros
