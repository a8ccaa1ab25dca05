# RealBasicVSR's published degradation: types are fixed per clip, and every parameter changes in every
# frame. Use it to generate evaluation sets from ground truth.
base: stage1.yaml              # supplies every key that is not set here
degradation:
  temporal: {p_severity: 1.0, beta_jitter: true}
