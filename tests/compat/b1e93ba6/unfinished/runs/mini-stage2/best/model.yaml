format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 2 from small"
precision: fp32
scale: 4
origin: {step: 2, inherited_name: "small"}
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: taehv, widths: [4, 4, 4, 4]}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:82022eb01dfacfc21f72cac6bd41daa803d94e1f93292ecf597d2f4ace275575
  dit.safetensors: sha256:24b721a095f2221cc64a040c5f7ca0ae65b1af0ac2265aaf16a5675114c3d3d2
  projector.safetensors: sha256:3041e2ef7e98d038b855e625dadb9f1e2729df1cd5f725d42a8dd2218a827743
