base: common.yaml
output: custom_buffers
