format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: fp32
scale: 4
origin: {step: 2, inherited_name: "small"}
dit: {dim: 12, layers: 1, num_heads: 2, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 1}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:62f2ccdc1548fd603bda57397b232d323b8107b351fa24141a22c2e09808278b
  dit_lora.safetensors: sha256:710833545bf63c7db130c0e4e7a7b8c2fd01c83c3999e40a2cefe64afc53bd91
  projector.safetensors: sha256:588dd52c5cc242ddf1e7c93ae23d2b6ecb45dc8b30be940adb41343c450d1060
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
