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
adapter: {gain: 0.5, name: counting}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
files:
  adapter.safetensors: sha256:0c4c0c47c28b350b1a904267d518ac4878b57ea090172068f9ce112337c77510
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:38a8ab169d485bfb149a1e708f85e1ff748fd114e12024de26b45d052d7bbf2e
  dit_lora.safetensors: sha256:c926a3d3b4090991e8cd444d72a97e3e72e47983adfa5f87d372c8612a5dbcca
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
