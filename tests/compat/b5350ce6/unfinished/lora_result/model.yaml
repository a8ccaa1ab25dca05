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
window: [1, 3, 3]
prompt: zeros
files:
  decoder.safetensors: sha256:ee0963686f45267f2b02be870a79e84882b2d66718b620e39e82025c3bdcd7bc
  dit.safetensors: sha256:c07d1e9f93cc067cf3a85fb4a49f214c4bad039c8d7e91de21a599a44c81604a
  dit_ema.safetensors: sha256:6213111c093e8a931e65f928acef377d96b55c6904d4c56c311fbfa93e440a4b
  dit_lora.safetensors: sha256:5b5df9ce6fbaab557bc30843478b87d7a3568a1ced4c2c119337ffdfcc248c66
  dit_lora_ema.safetensors: sha256:0dcd31e5e714c00dcf6f61290fa0955b2800558664895630e4987911fd7176b7
  projector.safetensors: sha256:61c1b76b4149a49ad153c9a7c72470adf3437321067987723e8bf2cc32a2cb5e
  vae_encoder.safetensors: sha256:aa7f8ed4839e35f5afb52ee744dbbbaf8f147c141c9a9335cd1bd766b48ec179
