# Degradations of training stage 2: each frame's types and severities depend on the previous frame's.
base: stage1.yaml              # supplies every key that is not set here
degradation:
  # Ours: the paper does not say how much frames vary, and RealBasicVSR's steps are imperceptible
  # (docs/degradations.md, "Temporal variation").
  temporal: {p_type: 0.1, p_severity: 1.0, reach: 0.1}
