base: common.yaml
output: adapter_buffers
start: base
head_map: unsorted_heads.yaml
projector_init: keep
adapter: {name: counting, gain: 0.5}
lora: {rank: 1}
projector: frozen
optimizer: {ema: off}
