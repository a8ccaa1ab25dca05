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
adapter: {gain: 0.5, name: shift}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  adapter.safetensors: sha256:26c54b42da932b82d6541235eaa2a9207280ff4b079580480feb61e57a0a0985
  adapter_ema.safetensors: sha256:550818d18716cf43d82ba9594ad0c427e1aaf762efb1757204f78f19662007c6
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:9b9275e932c8968ab90195ab5c92ab72d6f864b8b015376b33d721f94eefd003
  dit_ema.safetensors: sha256:713e4fd10a8cc44fa00d1f500eb61721c4c9f60c56ad0dab71d80b23df318bcc
  dit_lora.safetensors: sha256:f1a11be24de77c33c16bf31bb3c48a0c7a0c0bd1dced6c231d8855c40d7f48dc
  dit_lora_ema.safetensors: sha256:7a760b177358aa2363cd5e6e1ba915b2beb79cef1f5250a1227c2e9552ce84a0
  projector.safetensors: sha256:fe9c6cab6048ac461269f06b62d1dd5044de0ac556f11a2b7b24702ca3567882
  projector_ema.safetensors: sha256:6a861ae7f2ea20f31883687246108c260f63de0d84ae2dd286612aef321eca7b
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
