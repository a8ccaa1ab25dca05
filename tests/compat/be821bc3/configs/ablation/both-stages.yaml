# 15,000 steps with stage 2 degradations, after 15,000 with stage 1 degradations
# (both-stages-first.yaml). The total equals that of the other ablations.
base: baseline.yaml
output: runs/ablation/both-stages
start: runs/ablation/both-stages-first/model
projector_init: keep
stage: 2
train: {steps: 15000}
