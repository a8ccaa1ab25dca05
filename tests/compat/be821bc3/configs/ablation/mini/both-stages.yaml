# Table 3c: stage 2 degradations after both-stages-first.yaml, with the baseline's total of steps.
base: baseline.yaml
output: runs/ablation/mini/both-stages
start: runs/ablation/mini/both-stages-first/model
projector_init: keep
stage: 2
train: {steps: 150}
