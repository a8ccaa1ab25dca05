# Degradations of training stage 1: all frames of a clip share the same types and severities.
# `degradation: stage1` reads this file; stage2.yaml and realbasicvsr.yaml inherit from it.
# The values come from RealBasicVSR's published configuration; the paper specifies only the scale.
# Every key is optional. An omitted key has its default (docs/degradations.md), whatever is written here.
degradation:
  scale: 4                     # ratio of HQ size to LQ size
  poisson: unit                # Poisson noise: unit (as in RealBasicVSR) or byte (16 times weaker,
                               # as in DOVE)
  swscale: reference           # reference (each codec pass darkens by about 1.2/255) or unbiased
  jpeg_as_bgr: true            # swap R and B for JPEG, as the reference implementations do
  usm: {enabled: false, ksize: 51, sigma: 0, weight: 0.5, threshold: 10}   # unsharp mask on targets
  temporal:
    p_type: 0.0                # probability, per frame, of resampling the types
    p_severity: 0.0            # probability, per frame, of perturbing each operator's parameters
    beta_jitter: false         # resample the exponent of generalised and plateau blurs per frame
    reach: 0                   # maximum change per frame as a fraction of the range; 0 uses each
                               # parameter's `step`
  # Every operator takes `prob` (default 1): the fraction of clips it is applied to. A parameter is
  # sampled from `range` for the first frame, and changes by at most `step` between frames.
  pipeline:
    - op: blur
      prob: 1.0
      kernel_size: [7, 9, 11, 13, 15, 17, 19, 21]
      types: {iso: 0.405, aniso: 0.225, generalized_iso: 0.108, generalized_aniso: 0.027,
              plateau_iso: 0.108, plateau_aniso: 0.027, sinc: 0.1}
      sigma_x: {range: [0.2, 3.0], step: 0.02}               # pixels
      sigma_y: {range: [0.2, 3.0], step: 0.02}
      theta: {range: [-3.1416, 3.1416], step: 0.31416}       # radians
      beta_gaussian: {range: [0.5, 4.0], step: 0.05}         # the exponent is between 1 and this
      beta_plateau: {range: [1.0, 2.0], step: 0.1}
      omega: {range: auto, step: 0.0628}   # auto: [pi/3, pi] below size 13, otherwise [pi/5, pi]
    - {op: resize, modes: {up: 0.2, down: 0.7, keep: 0.1}, scale: {range: [0.15, 1.5], step: 0.015},
       interp: {linear: 1, area: 1, cubic: 1}, even: true}
    - {op: noise, types: {gaussian: 0.5, poisson: 0.5}, gray_prob: 0.4,
       sigma: {range: [1, 30], step: 0.1}, poisson_scale: {range: [0.05, 3.0], step: 0.005}}
    - {op: jpeg, quality: {range: [30, 95], step: 3}}
    - {op: video, codec: {libx264: 2, mpeg4: 1}, bitrate: [10000, 100000], fps: 1}   # bits per second
    # From here on, omitted keys take their defaults. Editing the operators above does not change them.
    - {op: blur, prob: 0.8, sigma_x: {range: [0.2, 1.5], step: 0.02},
       sigma_y: {range: [0.2, 1.5], step: 0.02}}
    - {op: resize, modes: {up: 0.3, down: 0.4, keep: 0.3}, scale: {range: [0.3, 1.2], step: 0.03}}
    - {op: noise, sigma: {range: [1, 25], step: 0.1}, poisson_scale: {range: [0.05, 2.5], step: 0.005}}
    - {op: jpeg, quality: {range: [30, 95], step: 3}}
    - op: shuffle              # run the groups in random order; the order within a group is fixed
      groups:
        - [{op: video, codec: {libx264: 2, mpeg4: 1}, bitrate: [10000, 100000], fps: 1}]
        - [{op: resize_to_target, interp: {linear: 1, area: 1, cubic: 1}},
           {op: blur, prob: 0.8, types: {sinc: 1.0}, omega: {range: [1.0472, 3.1416], step: 0.0628}}]
