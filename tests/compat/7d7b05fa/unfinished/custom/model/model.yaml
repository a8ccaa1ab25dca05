format: 1
name: "custom model"
trained: true
licence: ""
provenance: "trained by oasis-train: 2 steps of stage 1 from a custom model"
precision: fp32
scale: 4
origin: {step: 2, inherited_name: "custom model"}
family: custom
seed: 0
custom:
  {base: base, width: 2}
files:
  weights.safetensors: sha256:9a84b6ea08158350d93d2298673c4d3d05e00e018aff49f6ca9fd344409dbe90
  weights_ema.safetensors: sha256:f1f19a2bf763ca510f378b856faaa65a4e5281e963e82d51bcad8ac7397c0029
