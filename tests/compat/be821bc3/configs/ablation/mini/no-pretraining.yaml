# The autoencoder of wan-mini with a new, random DiT, which scripts/ablate_mini creates.
base: baseline.yaml
output: runs/ablation/mini/no-pretraining
start: runs/mini-unpretrained
