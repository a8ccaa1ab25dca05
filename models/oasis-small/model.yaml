format: 1
name: "oasis-small"
trained: true
licence: "Apache-2.0"
provenance: "trained from oasis-mini by models/oasis-small/train on the videos and photos that its README.md lists"
precision: bf16
scale: 4
dit: {dim: 192, layers: 4, num_heads: 6, ffn_dim: 768, freq_dim: 64, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48, mean: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], std: [0.7, 0.2, 0.2, 0.14, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.35, 0.1, 0.1, 0.07, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.27999999999999997, 0.08000000000000002, 0.08000000000000002, 0.05600000000000001, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004]}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 48, layers: 9, encoder_width: 32}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
tile: 96
chunk: 9
files:
  decoder.safetensors: sha256:c80ecb7695af17d74667884249b7b9d4b4e108726b9a3361ae4dd93536c0c598
  dit.safetensors: sha256:25748e75c4d9334444d2aec59de9a3a452a99a9d5334fc9a2545de3538c97847
  projector.safetensors: sha256:87b55a04ffd6b5fe66a42fe54b66879d37a78dff295470a428f671e8f9c7efd4
  vae_encoder.safetensors: sha256:ed85537ce8c6c8b063df6322ea5e265d44d9e22a85f34e86210d1a4aec3327a2
