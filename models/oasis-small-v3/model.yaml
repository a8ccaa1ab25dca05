format: 1
name: "oasis-small-v3"
trained: true
licence: "Apache-2.0"
provenance: "trained from oasis-small-v2 by models/oasis-small-v3/train on the videos and photos that its README.md lists"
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
tile: 192
chunk: 21
overlap: 2
files:
  decoder.safetensors: sha256:781f4dd5ca8d2a5105ebaa6108de956668ca32ed940f5d65a17b13523cc74b5e
  dit.safetensors: sha256:1b4701adc950d642ec87d4595f0450cd0ae0f4432c6fd50b8936d2cfba36ef70
  projector.safetensors: sha256:e2fa20f02213d3aaeb85a2b62642787bb102a6240043d3306ac72bc20825f94d
  vae_encoder.safetensors: sha256:99e85ea361cb82b0725366453936563abd4968924d7353665380d59f63cc018f
