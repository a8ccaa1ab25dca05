# Mild degradations, typical of good low-resolution video: slight blur, some noise at LQ resolution,
# light JPEG or video compression. Between antialiased bicubic and stage1.yaml, which explains the
# keys. The values are ours.
degradation:
  scale: 4
  temporal: {p_type: 0.0, p_severity: 0.0, beta_jitter: false}
  pipeline:
    - {op: blur, prob: 0.6, sigma_x: {range: [0.3, 1.5], step: 0.02}, sigma_y: {range: [0.3, 1.5], step: 0.02}}
    - {op: resize_to_target, interp: {linear: 0, area: 4, cubic: 1}}
    - {op: noise, prob: 0.8, types: {gaussian: 0.7, poisson: 0.3}, gray_prob: 0.4,
       sigma: {range: [1, 14], step: 0.1}, poisson_scale: {range: [0.02, 0.4], step: 0.005}}
    - {op: jpeg, prob: 0.4, quality: {range: [60, 95], step: 3}}
    - {op: video, prob: 0.5, codec: {libx264: 2, mpeg4: 1}, bitrate: [20000, 150000], fps: 1}
