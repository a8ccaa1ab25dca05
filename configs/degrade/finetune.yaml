# What ordinary downscaled video has been through: at times slight blur or noise, and usually a codec.
# The bit rates suit HQ blocks of 256x256, as finetune.yaml cuts them. stage1.yaml explains the keys.
degradation:
  swscale: unbiased
  pipeline:
    - {op: blur, prob: 0.3, types: {iso: 3, aniso: 1}, sigma_x: {range: [0.3, 1.4]}, sigma_y: {range: [0.3, 1.4]}}
    - {op: resize_to_target, interp: {linear: 0, area: 1, cubic: 0}}
    - {op: noise, prob: 0.35, types: {gaussian: 1, poisson: 0}, gray_prob: 0.3, sigma: {range: [1, 20]}}
    - {op: video, prob: 0.8, codec: {libx264: 6, mpeg4: 1}, bitrate: [30000, 250000], fps: 25}
