format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 1 from small"
precision: fp32
scale: 4
origin: {step: 4, inherited_name: "small"}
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
  dit.safetensors: sha256:bc05c50ecd39278f4128a5d4e181270b548e7eabcdb9eec95139ca437ea4b74f
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
