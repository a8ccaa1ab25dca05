format: 1
name: "compact"
trained: true
licence: ""
provenance: "converted from small_compact.param"
precision: fp16
scale: 4
network: compact
files:
  network.safetensors: sha256:ba85c78722b759eaa9d75ebc055a498e57fb83c380180866ddc65eb3f94b30a7
