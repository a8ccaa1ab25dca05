# Stage 2 with the settings of stage1-lsgquant.yaml, which explains them.
#   oasis-train --config stage2-lsgquant.yaml
base: stage2.yaml              # supplies every key that is not set here
output: runs/stage2-lsgquant
start: runs/stage1-lsgquant/model

timestep: 556
sigma: 0.5555556

data:
  flip: false

loss:
  pixel_weight: 0.25
  lpips: alex
  lpips_trunk: weights/alexnet-owt-7be5be79.pth
  lpips_linear: weights/LPIPS_v0.1_alex-df73285e.pth
  warp: 0.00588
  warp_reduction: sum_pairs
  occlusion: fb
  warp_padding: zeros
