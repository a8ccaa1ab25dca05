format: 1
name: "compact-2x1"
trained: true
licence: ""
provenance: "trained by oasis-train: 2 steps of stage 1 from compact-2x1"
precision: fp32
scale: 4
origin: {step: 2, inherited_name: "compact-2x1"}
network: compact
files:
  network.safetensors: sha256:bbece6fd20a5f988cb64756648e7e25e5853d5d591a92d5c61510fbbf2d20ddd
