format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 1 from small; LoRA first-lora merged"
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
  dit.safetensors: sha256:4906cce001530818101d2236a70f10abd1b530a9aa97007ce489651e20f16dce
  dit_ema.safetensors: sha256:ae56b62a30290620fb1353ba7ed573604730fdf2c4e2737788c916475f5aadc4
  projector.safetensors: sha256:5fd544a61bb425f383eec4007a5cac24124081a3396792374f5516f9e67aa5e4
  projector_ema.safetensors: sha256:90509ad3c4cc61c3e306b86a6fe151e0ec9361f7e4bbfd124051f5a2b0265dcd
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
