format: 1
name: "oasis-student"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from oasis-student, taught by bicubic"
precision: fp32
scale: 4
network: compact
files:
  network.safetensors: sha256:3127abb9fd8aac8df326b187a27d8b15ac9290a1980dd192eaa7962886c9b39f
