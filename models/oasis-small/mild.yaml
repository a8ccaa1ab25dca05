# Ordinary footage: little blur, at times sensor noise in luma and chroma, and one encoding at the LQ size.
# stage1.yaml explains the keys.
degradation:
  swscale: unbiased
  pipeline:
    - {op: blur, prob: 0.5, types: {iso: 0.7, aniso: 0.3}}
    - {op: resize_to_target, interp: {area: 1}}
    - {op: noise, prob: 0.5, types: {gaussian: 1}, gray_prob: 0.15, sigma: {range: [1, 25], step: 0.1}}
    - {op: video, prob: 0.9, codec: {libx264: 1}, bitrate: [1000, 10000], fps: 1}
