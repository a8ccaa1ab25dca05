format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: bf16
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
  decoder.safetensors: sha256:194be9b6f573fb9b768aa28566d5818be337522fa39938ebe7cc96c385428b46
  decoder_ema.safetensors: sha256:021505b0cdd117a32dde4c367fbf505005fbd2fd2662d738abacf682a84762e4
  dit.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  dit_ema.safetensors: sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e
  projector.safetensors: sha256:b1731cb30d33e9f12f92962cf6a889f22d1eb9396862eb71e078ddb6c15194bb
  projector_ema.safetensors: sha256:793d5deb0619cb648598e44406f8196f928f565cb22c48914fd6726b7c61fe45
