format: 1
name: "wan-mini"
trained: false
licence: "Apache-2.0"
provenance: "pretrained by models/wan-mini/train on the videos and photos that its README.md lists"
precision: bf16
scale: 4
dit: {dim: 192, layers: 4, num_heads: 6, ffn_dim: 768, freq_dim: 64, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48, mean: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], std: [0.7, 0.2, 0.2, 0.14, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.35, 0.1, 0.1, 0.07, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.27999999999999997, 0.08000000000000002, 0.08000000000000002, 0.05600000000000001, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004]}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 32, layers: 3}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
tile: 64
chunk: 9
files:
  decoder.safetensors: sha256:eaa1f1bb70f6203abb78518b91e4322245e8d6ecceb860edb883cb4e8b6b7614
  dit.safetensors: sha256:6bff59c9afa068c49993ec1e9b22df7ba9dd3226746181114dbf33ce995a1ffe
  projector.safetensors: sha256:0c7dd299fcb762ba9ce03c8b2465c0c8ccd311d584b7a95bee4270347a7d8145
  vae_encoder.safetensors: sha256:ed85537ce8c6c8b063df6322ea5e265d44d9e22a85f34e86210d1a4aec3327a2
