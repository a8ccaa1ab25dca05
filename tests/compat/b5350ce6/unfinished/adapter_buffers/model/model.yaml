format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: fp32
scale: 4
origin: {step: 2, inherited_name: "small"}
dit: {dim: 12, layers: 1, num_heads: 2, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 1}
adapter: {gain: 0.5, name: counting}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
files:
  adapter.safetensors: sha256:cf041b462683587520c35bebecd18ae8c359455369d5da1b31170ed9ef8f160c
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:a485e9ce2ec0afc174b831751b1389f7c7a8a82bc4a51f55d09ce09983bde7ce
  dit_lora.safetensors: sha256:54657daab9ee1a37ae34e5de6fffc7d2dec031bfef2cb99827fa3580caba0fec
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
