base: common.yaml
output: scored
start: base
head_map: all_global
projector_init: keep
lora: {rank: 1}
train: {validate_every: 2, best_metric: set/psnr_rgb}
data: {train: videos}
degradation: soft.yaml
evaluation: {datasets: [set], metrics: [psnr]}
