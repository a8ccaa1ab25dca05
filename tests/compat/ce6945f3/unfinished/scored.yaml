base: common.yaml
output: scored
start: base
head_map: start
rho: 0.5
routing_samples: 1
projector_init: keep
lora: {rank: 1}
train: {validate_every: 2, best_metric: set/psnr_rgb}
data: {train: videos, intervals: [1, 2], reverse: true}
evaluation: {datasets: [set], metrics: [psnr]}
optimizer:
  ema: off
  groups:
    - {match: "projector.*", lr_factor: 0.1, from_step: 1}
    - {match: "lora.*.ffn.*", from_step: 3}
