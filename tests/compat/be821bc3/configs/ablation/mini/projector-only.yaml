# The control: wan-mini with sigma 0, which scripts/ablate_mini creates. Its DiT has no effect.
base: baseline.yaml
output: runs/ablation/mini/projector-only
start: runs/mini-without-dit
