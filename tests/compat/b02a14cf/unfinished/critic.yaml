base: common.yaml
output: critic
start: base
head_map: unsorted_heads.yaml
projector_init: keep
lora: {rank: 1}
projector: frozen
adapter: {name: local_mixer, width: 2}
loss: {adversarial: 0.5, discriminator: 2}
optimizer: {ema: off, adapter_lr: 5.0e-3, critic_lr: 1.0e-3}
