# The projector keeps its ridge fit.
base: baseline.yaml
output: runs/ablation/mini/frozen-projector
projector: frozen
