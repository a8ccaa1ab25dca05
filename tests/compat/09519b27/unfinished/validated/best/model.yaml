format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: fp32
scale: 4
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: taehv, widths: [4, 4, 4, 4]}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:29afb322b8584fa25502b96b10e587cd4ee5a0f6427d53551c5916b79d37bad4
  dit.safetensors: sha256:9e4458a8427467165391dba69e7002dfd1418cfdb513117a0e7759d529f403a0
  projector.safetensors: sha256:8df70015d78041796ec4c39ec7749a05bd468f81e6042f6a20ec5760020738cf
