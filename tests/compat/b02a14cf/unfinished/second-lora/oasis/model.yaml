format: 1
name: "small"
trained: true
licence: "Apache-2.0"
provenance: "trained by oasis-train: 4 steps of stage 2 from small"
precision: fp32
scale: 4
origin: {step: 4, inherited_name: "small"}
dit: {dim: 12, layers: 1, num_heads: 2, ffn_dim: 8, freq_dim: 8, text_dim: 8, text_len: 8, in_channels: 48, out_channels: 48}
latent: {channels: 48}
projector: {mode: native_2x}
decoder: {kind: rescaler, width: 4, layers: 1}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
