format: 1
name: "small"
trained: false
licence: "Apache-2.0"
provenance: "initial weights; not trained"
precision: fp32
scale: 4
dit: {dim: 12, layers: 1, num_heads: 1, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 4, out_channels: 4}
latent: {channels: 4}
projector: {mode: native_2x}
decoder: {kind: wan_vae, dim: 2, dim_mult: [1, 1, 1, 1], num_res_blocks: 1, temporal_downsample: [false, true, true]}
encodes_lq: bilinear
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
chunk: 5
overlap: 2
files:
  decoder.safetensors: sha256:d31c8acd603340f33dfa1af362df97434580c1007f8553aaef31e8da8f14e8a6
  dit.safetensors: sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
  vae_encoder.safetensors: sha256:a10d6fb12497f75a165355a396bbb5c1884f156478641aed838659f22b9d59d4
