# Acceptance thresholds for oasis-tiny relative to bicubic, checked by scripts/evaluate_tiny with
# oasis-eval --bars. A set's name is the folder of its results. Rules:
#   gain        the mean over clips is better than the baseline's by at least `bar`
#   every_clip  every clip is better than the baseline
#   ratio       the mean is at most `bar` times the baseline's
#   excess      every clip is at most `bar` above the baseline
#   limit       every clip is at most `bar`
name: oasis-tiny
sets:
  - name: clean
    about: antialiased bicubic / 4
    bars:
      - {metric: psnr_y, rule: gain, bar: 0.8, goal: 1.2}
      - {metric: ssim_y, rule: every_clip}
  - name: stage1
    about: stage-1 degradation
    bars:
      - {metric: psnr_y, rule: gain, bar: 0.8, goal: 1.3}
      - {metric: psnr_y_centred, rule: gain, bar: 0.8, goal: 1.3}
      - {metric: ssim_y, rule: every_clip}
      - {metric: ewarp_clean_dis, rule: ratio, bar: 1.1}
  - name: stage2
    about: stage-2 degradation
    bars:
      - {metric: psnr_y, rule: gain, bar: 0.8, goal: 1.3}
      - {metric: psnr_y_centred, rule: gain, bar: 0.8, goal: 1.3}
      - {metric: ssim_y, rule: every_clip}
  - name: still
    about: a frame repeated 120 times, stage-2 degradation
    bars:
      - {metric: luma_pulse, rule: excess, bar: 0.1}
      - {metric: luma_pulse_p4, rule: excess, bar: 0.1}
      - {metric: luma_pulse_p25, rule: excess, bar: 0.1}
  - name: lq
    about: real low-quality clips without a reference, against their bicubic upscale
    bars:
      - {metric: delta_e_16_max, rule: limit, bar: 1.0}
