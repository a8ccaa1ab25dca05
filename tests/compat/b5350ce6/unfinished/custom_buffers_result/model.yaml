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
files:
  buffers.safetensors: sha256:d514c0714fe4868bbe483c81ea522985e4fc5301f127d56df814a8d97b1e6c90
  weights.safetensors: sha256:4aaee58f48213e6f5bab1a3dce6d3768aaac48ba4b12072aca66463776be845e
  weights_ema.safetensors: sha256:016533a7f4a49fea544c19b57be7a658e9ed19450b56a05be8c09cfb48d799dd
