format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 2 steps of stage 1 from small"
precision: fp32
scale: 4
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: wan_vae, dim: 2, dim_mult: [1, 1, 1, 1], num_res_blocks: 1, temporal_downsample: [false, true, true]}
encodes_lq: bilinear
timestep: 556
sigma: 0.556
window: [3, 5, 5]
prompt: zeros
chunk: 5
overlap: 2
files:
  decoder.safetensors: sha256:d31c8acd603340f33dfa1af362df97434580c1007f8553aaef31e8da8f14e8a6
  dit.safetensors: sha256:4413e6c753afa7796755892163950a6de6a7d58208dfcd711f05444856aa9e2a
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
  vae_encoder.safetensors: sha256:a10d6fb12497f75a165355a396bbb5c1884f156478641aed838659f22b9d59d4
