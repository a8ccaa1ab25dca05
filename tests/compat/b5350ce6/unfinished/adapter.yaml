base: common.yaml
output: adapter
start: base
head_map: unsorted_heads.yaml
projector_init: keep
adapter: {name: local_mixer, width: 2}
projector: frozen
