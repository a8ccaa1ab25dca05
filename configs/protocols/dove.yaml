# The protocol of DOVE's scripts (zhengchen1999/DOVE, eval_metrics.py), whose tables OASIS and others
# reuse: IQA-PyTorch's psnr, ssim, lpips and clipiqa with default settings.
# docs/metrics.md explains each setting.
name: dove
about: "DOVE's evaluation scripts with IQA-PyTorch, as in the tables of DOVE and OASIS"

frames:
  align: crop              # on a size or length mismatch: refuse, crop (to the common frames and
                           # size, by at most 16 pixels), or resize (the output)
  centred: false           # false: crop keeps the top-left region
  untagged_matrix: bt601   # colour matrix of untagged video: bt601 (as OpenCV, which DOVE uses) or
                           # by_size (BT.709 from 720 lines)
  border: 0                # pixels cropped from each side for full-reference metrics

psnr:
  variant: pyiqa           # adds 1e-8 to the MSE, capping PSNR at 80 dB; basicsr does not
  y: y_yiq                 # luma definition: y_yiq, y_bt601 or dove_y

ssim:
  variant: pyiqa           # rounds code values, clamps the contrast term; basicsr does neither
  y: y_yiq

clipiqa:
  pairs: 5                 # prompt pairs; the original CLIP-IQA uses 1

dover:
  antialias: true          # as in torchvision 0.17 and later
  sampling: drawn          # of patches and frames: drawn (random) or centre (deterministic)
  seed: 0
  repeats: 1               # random samplings to average

ewarp:
  mode: evalcrafter        # evalcrafter, evalcrafter_255, lai, clean
  flow: raft               # raft, dis
  iterations: 20

luma_pulse:
  static_threshold: 2.0    # in 8-bit code values
  periods: [4]             # in frames

scores:
  decimals: 4              # rounding of clip scores and of their mean; -1 disables it
