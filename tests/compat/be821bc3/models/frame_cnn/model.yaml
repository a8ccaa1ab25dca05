format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: bf16
scale: 4
dit: {dim: 24, layers: 1, num_heads: 2, ffn_dim: 16, freq_dim: 16, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: frame_cnn, width: 4, blocks: 1}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:18804c6f87f6b8fa2e23310f1d2c0ec6eb601331c23ed0180ea3b3973162c108
  decoder_ema.safetensors: sha256:bff10f6e9efbb9061e4a74b39190ce0f01fe0dca8af7211fbfa56be8a36166b1
  dit.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
