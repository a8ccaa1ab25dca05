format: 1
name: "wan-mini"
trained: false
licence: "Apache-2.0"
provenance: "initial weights; not trained"
precision: fp32
scale: 4
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48, mean: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], std: [0.7, 0.2, 0.2, 0.14, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.2, 0.14, 0.14, 0.11, 0.35, 0.1, 0.1, 0.07, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.1, 0.07, 0.07, 0.055, 0.27999999999999997, 0.08000000000000002, 0.08000000000000002, 0.05600000000000001, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004, 0.08000000000000002, 0.05600000000000001, 0.05600000000000001, 0.044000000000000004]}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 1}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
tile: 64
chunk: 9
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:70956c0ac72dae3aa21057514cfb90eee20e3c2c8eb8d17c111be7e54de3d120
  projector.safetensors: sha256:6b9d04f44b498ec887d5928508f25d6e13eb4f629971f85d5a5bc197b7c64d80
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
