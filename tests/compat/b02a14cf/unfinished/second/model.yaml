format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 2 from small"
precision: fp32
scale: 4
origin: {step: 4, inherited_name: "small"}
dit: {dim: 12, layers: 1, num_heads: 2, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 1}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:1386f40f3937e606e9919d276b12e4d272737d1155f10396b8b2a96d10e00d7d
  dit_lora.safetensors: sha256:4d0262ffd1887ad91ab9b2d75fcd1031eab223739e09b4bb33393d254b9c8b83
  projector.safetensors: sha256:5fd544a61bb425f383eec4007a5cac24124081a3396792374f5516f9e67aa5e4
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
