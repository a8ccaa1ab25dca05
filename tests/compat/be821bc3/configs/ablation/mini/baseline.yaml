# The baseline of the miniature's ablations, as ../baseline.yaml is of the paper's: all heads global,
# stage 2 degradations only, the four losses. scripts/ablate_mini packs the samples and runs all variants.
base: ../../mini-stage1.yaml
output: runs/ablation/mini/baseline
head_map: all_global
train: {steps: 300}
data: {train: runs/mini-samples/stage2, width: 128, height: 128}
degradation: stage2
loss:
  gradient: off
  lpips: vgg                   # oasis-models get lpips-vgg
  lpips_frames: 1              # of each sample, so that a CPU can afford it
  lpips_crop: 64
  warp: 0.19                   # with mean_pairs: its ratio to the pixel loss as eq. 9 and 10 are written
