# The first half of both-stages.yaml.
base: stage1.yaml
output: runs/ablation/mini/both-stages-first
train: {steps: 150}
