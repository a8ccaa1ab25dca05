# motion1.yaml
degradation:
  pipeline:
    - {op: motion_blur, prob: 0.8, length: {range: [3, 21]}}
    - {op: resize_to_target}
    - {op: video, crf: [18, 35]}
