# Baseline of the paper's ablations (arXiv 2509.23980, Table 3), inferred from the rows with identical
# scores: all heads global, stage 2 degradations only, all losses. See docs/evaluation.md, "Ablations".
base: ../stage1.yaml           # supplies every key that is not set here
output: runs/ablation/baseline
head_map: all_global
train: {steps: 30000}
batch: {global: 4}
degradation: stage2
