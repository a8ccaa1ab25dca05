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
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:c2b66fea4c7d8c80bc3108ad41533ce029f00c84d6e4df6fd633357c53438507
  dit_ema.safetensors: sha256:f652188ef9d51030c71feeea1477eee08db843dad6e33b3e7359f09db69a27e7
  dit_lora.safetensors: sha256:9dcf7c24ca1f81f99c47a2b572f65c1d669c571783e35be19222ca90b583d579
  dit_lora_ema.safetensors: sha256:6bae2642da77852d1e658efd68c0a175ecab49a7bf9a324d195db086c1c248e7
  projector.safetensors: sha256:5d361ff1581ba9949f88b1ea136614d61e65e119c936ea498603892e1492283c
  projector_ema.safetensors: sha256:87d59e60bd3ae9f6ecf0adb0c90a2ff6913128334df035758f2995232a081c17
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
