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
files:
  buffers.safetensors: sha256:acdf4c146d390e643bf1083d1f8d00192bdad178ed13591f72c6eb5a97209fe6
  weights.safetensors: sha256:4bffafe893833958ad97ae288ec046c103300a08039c228a4bad95be33859683
  weights_ema.safetensors: sha256:bb8f88348aff617e564f0baf58d551fb12d236940f3ed28efa9362165bb6526a
