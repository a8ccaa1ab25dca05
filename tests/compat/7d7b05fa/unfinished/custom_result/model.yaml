format: 1
name: "custom model"
trained: true
licence: ""
provenance: "trained by oasis-train: 4 steps of stage 1 from a custom model"
precision: fp32
scale: 4
origin: {step: 4, inherited_name: "custom model"}
family: custom
seed: 0
custom:
  {base: base, width: 2}
files:
  weights.safetensors: sha256:4eec2d2d91206383b9af5bb99c2ef0166b852866d1221382edc695579c8dbc9a
  weights_ema.safetensors: sha256:db5471b07aaccf8133960ec5d052eac666083ebc6b34f15572a8de83b02e23c2
