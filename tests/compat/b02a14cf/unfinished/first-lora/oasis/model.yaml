format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 1 from small"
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
  dit_lora.safetensors: sha256:db02eb3b75ad02774a72c38dcfc176ebedad444fab1d9d4cb60600ab0fc04172
  projector.safetensors: sha256:5fd544a61bb425f383eec4007a5cac24124081a3396792374f5516f9e67aa5e4
  projector_ema.safetensors: sha256:90509ad3c4cc61c3e306b86a6fe151e0ec9361f7e4bbfd124051f5a2b0265dcd
