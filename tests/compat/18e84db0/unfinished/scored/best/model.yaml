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
  adapter.safetensors: sha256:0b9bfd74cad92ec8dbfd785be90b94bf44402cf46c14314bad719c26c85993d7
  adapter_ema.safetensors: sha256:41e2365ce30e0d918abe0ba501835b4a4c10fcc17e71d354e8f464fabc9c314d
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:68b97f04d4f347a07d770276632fc4f730a114f1e3914ffa4180ae7c25251578
  dit_ema.safetensors: sha256:670bdfcdd7240dd31664c1062297f9b028cb2ea29b1a83143f5fda20c0019e0f
  dit_lora.safetensors: sha256:f7b297b14419ebefbdf341c5e150a5e0080694113b5d5b0442c978d94f7e768c
  dit_lora_ema.safetensors: sha256:89e3d3c2220ab58149e2d46e30e37ad676d87af82f6c5e3d499d6f304e88a2b2
  projector.safetensors: sha256:55b14009396fa53026f3f892e7cc8384ede3ed7947e49a93416c6480f20d87cd
  projector_ema.safetensors: sha256:125fc7fb7d0f37e5b9817965c537bce2384cddcd32a9c8c65a30101e01171960
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
