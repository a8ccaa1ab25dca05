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
decoder: {kind: taehv, widths: [8, 4, 4, 4]}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:4263911668ee8d50e29ee2532ce8715b8e0cce5991a7de30ee35e1e93f4314be
  dit.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
