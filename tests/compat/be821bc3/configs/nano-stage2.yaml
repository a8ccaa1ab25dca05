# Stage 2 for the small model; run nano-stage1.yaml first.
#   build/bin/oasis-train --config configs/nano-stage2.yaml --set data.train=FOLDER
base: nano-stage1.yaml         # supplies every key that is not set here
output: runs/nano-stage2
start: runs/nano-stage1/model
stage: 2
train: {steps: 400}
degradation: stage2
optimizer: {rate: 3.0e-4}
