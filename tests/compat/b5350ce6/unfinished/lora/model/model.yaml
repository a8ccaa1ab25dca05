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
window: [1, 3, 3]
prompt: zeros
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:cd72af6f7cab2f5c74b2b5ed4079b68b6db252069ecf2a0fd1e4feaa6da03a37
  dit_ema.safetensors: sha256:098f2c6f445692c0c096d88a76112390f22a511362bfc9c744fc3a3eb628dace
  dit_lora.safetensors: sha256:d850523488698c8033fed4fdc866d5ba4b3e8c3bfc7a9a7b5dad1b4f0e344cc7
  dit_lora_ema.safetensors: sha256:2f283a20993921bbfd0bbf2e71efe93a9a09524b3c991272b3fe21da7aa7c2e4
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
