format: 1
name: "small"
trained: false
licence: "Apache-2.0"
provenance: "initial weights; not trained"
precision: bf16
scale: 4
dit: {dim: 24, layers: 1, num_heads: 2, ffn_dim: 16, freq_dim: 16, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: light_conditional, widths: [8, 4, 4, 4], blocks: [1, 1, 0, 1], head_upscale: 4, condition_frames: true, negative_slope: 0.1}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:f8bc1ca42338cfcbb6db47e5c20d7b3034c9f1d4f631fafc4e966a6cabfcbea9
  dit.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
