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
decoder: {kind: wan_vae, dim: 2, dim_mult: [1, 2, 4, 4], num_res_blocks: 1, temporal_downsample: [false, true, true]}
timestep: 799
sigma: 0.799
window: [3, 5, 5]
prompt: zeros
files:
  decoder.safetensors: sha256:fe5fc4cdf62a8870545e0acdc59f5dd0fb5fd550c251b4dfbca4b0145b6407d4
  dit.safetensors: sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa
  projector.safetensors: sha256:c7d9d5b21101634049eb8986a5429fd0f51cc89d52416dfd3775cc8171398c05
