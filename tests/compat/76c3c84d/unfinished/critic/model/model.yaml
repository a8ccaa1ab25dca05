format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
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
  dit.safetensors: sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa
  projector.safetensors: sha256:a7f138beb5a253543ce1c5866f6a87f81d5d41452f418989a3efd42d28d0a518
