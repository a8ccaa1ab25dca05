format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small; loaded and saved again by a user's program"
precision: fp32
scale: 4
dit: {dim: 24, layers: 1, num_heads: 2, ffn_dim: 16, freq_dim: 16, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: light_conditional, widths: [8, 4, 4, 4], blocks: [1, 1, 0, 1], head_upscale: 4, condition_frames: true, negative_slope: 0.1}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  conditioning.safetensors: sha256:004a5756417144683f0955f52f26216cb108542405ec05715b835acc79398c6c
  decoder.safetensors: sha256:3446b509db3a95450c08ac1594d41ebf5e33f7b7b9b3d083c991c413e4c2f2b2
  projector.safetensors: sha256:c981c8ded8aef1380974ccad19ddaf4bef8c0aa9c8a73a7735d027bfb6b67695
