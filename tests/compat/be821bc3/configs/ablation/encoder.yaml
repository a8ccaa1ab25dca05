# The Wan encoder, applied to 4x bicubic frames, instead of the projector (Table 3b).
base: baseline.yaml
output: runs/ablation/encoder
encodes_lq: true
