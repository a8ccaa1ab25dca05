degradation:
  pipeline:
    - {op: resize_to_target}
