format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 1 from small"
precision: fp32
scale: 4
origin: {step: 4, inherited_name: "small"}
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
  dit.safetensors: sha256:88cbf98275e947ae0dd846a7245802c20f0438d100a976c42d9f464f48a4f706
  projector.safetensors: sha256:76c242565c21509e4741dc3670666d9ccb4e4d0e6a50179b89f69d29aedd8097
