# motion2.yaml
base: motion1.yaml
degradation:
  temporal: {p_type: 0.1, p_severity: 1, reach: 0.1}
