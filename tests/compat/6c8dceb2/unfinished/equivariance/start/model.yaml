format: 1
name: "oasis-small-v2"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 1 from oasis-small-v2"
precision: fp32
scale: 4
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48, mean: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], std: [0.7, 0.2, 0.2, 0.14, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.35, 0.1, 0.1, 0.07, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.27999999999999997, 0.08000000000000002, 0.08000000000000002, 0.05600000000000001, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004]}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 2}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
tile: 96
chunk: 9
files:
  decoder.safetensors: sha256:b18246fc4df08e5af31668441efcef581925ac7cb11b57d43f3bb20f43b51b74
  dit.safetensors: sha256:cad98b37b54dc23d83de9a9ac6c578d5d5893e654528bd8141d6eedae86f293f
  projector.safetensors: sha256:1195b30eeab63c172f65f40c737c0cf2eedbd18ee150624527661021ecf1a869
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
