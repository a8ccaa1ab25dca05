# Each metric as its authors published it; PSNR and SSIM as in BasicSR, which most super-resolution
# papers used before IQA-PyTorch. Nothing is cropped, resized or rounded.
# docs/metrics.md explains each setting.
name: plain
about: "each metric as its own authors published it"

frames:
  align: refuse            # on a size or length mismatch: refuse, crop (to the common frames and
                           # size), or resize (the output)
  centred: false           # false: crop keeps the top-left region
  untagged_matrix: by_size  # colour matrix of untagged video: by_size (BT.709 from 720 lines) or
                            # bt601 (as OpenCV)
  border: 0                # pixels cropped from each side for full-reference metrics

psnr:
  variant: basicsr         # infinite for identical frames; pyiqa caps PSNR at 80 dB
  y: y_bt601               # luma definition: y_yiq, y_bt601 or dove_y

ssim:
  variant: basicsr         # no rounding or clamping; pyiqa does both
  y: y_bt601

clipiqa:
  pairs: 1                 # prompt pairs: "Good photo." and "Bad photo."; IQA-PyTorch uses 5

dover:
  antialias: false         # as when DOVER was calibrated
  sampling: drawn          # of patches and frames: drawn (random) or centre (deterministic)
  seed: 0
  repeats: 1               # random samplings to average

ewarp:
  mode: lai                # evalcrafter, evalcrafter_255, lai, clean
  flow: raft               # raft, dis
  iterations: 20

luma_pulse:
  static_threshold: 2.0    # in 8-bit code values
  periods: [4]             # in frames

scores:
  decimals: -1             # -1 disables rounding of scores; DOVE rounds to 4
