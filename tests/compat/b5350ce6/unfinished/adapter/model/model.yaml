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
adapter: {name: local_mixer, width: 2}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
files:
  adapter.safetensors: sha256:4fe82a59d764d6d8b51b4de558a0e984f5386cc7d5cd678a0bdf615c4f5808c9
  adapter_ema.safetensors: sha256:40934f3d4213ecdc09c7368da2884e333ab1f4ca80ab7b29b299f7db37ea4691
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:62451173b9ce2727de3bfdbb9fbb275b3a86d630b31dca115a952d4bd326bcaf
  dit_ema.safetensors: sha256:e64763c47af553cb7d20c6f1dfb8c96cf58501b82340ce73b58ad506e3342c69
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
