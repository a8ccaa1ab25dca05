# The baseline of the miniature's ablations, as ../baseline.yaml is of the paper's: all heads global,
# stage 2 degradations only, all losses. scripts/ablate_mini packs the samples and runs all variants.
base: ../../mini-stage1.yaml
output: runs/ablation/mini/baseline
head_map: all_global
train: {steps: 300}
data: {train: runs/mini-samples/stage2, width: 128, height: 128}
degradation: stage2
