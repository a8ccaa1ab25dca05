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
adapter: {name: local_mixer, width: 2}
timestep: 799
sigma: 0.799
window: [1, 3, 3]
prompt: zeros
files:
  adapter.safetensors: sha256:3b98af7c731f3312a60af23a79f6f9d72e2f875a6f6650867fe042d8ac1a203d
  adapter_ema.safetensors: sha256:a96bf02bde6fbfafb927cb84ccfc7d59f99d1b1f57cad83176eb8707bd411276
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:62966e5380bf58c1bc5ab3ade7f6ebb177b52b80a9cdf5badf9ee2fc979e1d6c
  dit_ema.safetensors: sha256:10a13fb1d707a84b4d6b28755a4a68ed38cd8db1e768270523830feea64112b2
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
