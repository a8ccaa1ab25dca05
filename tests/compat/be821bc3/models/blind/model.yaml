format: 1
name: "small"
trained: false
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: bf16
scale: 4
dit: {dim: 24, layers: 1, num_heads: 2, ffn_dim: 16, freq_dim: 16, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: light_conditional, widths: [8, 4, 4, 4], conditioned: false}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:a7c079473a50cfc4ef7ab2167023460bffef6df53b1cbd9579558b89a26d7d5a
  decoder_ema.safetensors: sha256:ba88531847a372419174b78c217c8d8f168cb536e061fcef0a0ec10cd4c4be69
  dit.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
