format: 1
name: "oasis-student"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from oasis-student, taught by bicubic"
precision: fp32
scale: 4
network: compact
files:
  network.safetensors: sha256:11504de29bd2dbe28f2c289093db228ee63ee091b839141c3ebafec8c1ca1def
