format: 1
name: "rrdb"
trained: true
licence: ""
provenance: "converted from small_rrdb.param"
precision: fp16
scale: 4
network: rrdb
files:
  network.safetensors: sha256:1b94ae76f39f3edcb1c28d40b96853c9cbb2ab9ebc1dd2329380f5139170c1ea
