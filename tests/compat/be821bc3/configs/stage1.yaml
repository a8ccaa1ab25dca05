# OASIS stage 1 (arXiv 2509.23980, section 4.1): degradations are constant within each clip.
# Run: oasis-train --config configs/stage1.yaml --device cuda      (docs/training.md)
# Hyperparameters are the paper's unless marked "ours" or "DOVE". docs/configuration.md lists every
# key, including those that only student.yaml and distil-decoder.yaml use.
output: runs/stage1            # receives checkpoints, log.csv, TensorBoard events, validation
                               # images and the final model/
start: models/oasis-wan-1.3b   # initial model; converted from the installed Wan2.1 if missing
projector_init: ridge          # ours: ridge or keep. If the start model's projector is still
                               # random, ridge fits it to the Wan encoder before training and saves
                               # it in that model's folder
projector_init_samples: 100    # ours: training samples used for that fit
projector: learns              # ours: learns or frozen
# encodes_lq: true             # replace the projector with the Wan encoder, applied to 4x bicubic
                               # frames
head_map: start                # attention pattern of each head: start, all_global, all_intra,
                               # all_window, or a file. start uses the start model's map; without
                               # one, an untrained model is first routed on 50 training videos, and
                               # a trained one stays all global
# rho: 0.4                     # fraction of heads that stay global; a map with a different fraction
                               # is replaced by routing again
seed: 0                        # ours: random seed
stage: 1                       # 1 or 2; gives each stage its own random stream
precision: auto                # bf16 where the device has it, else fp32; the optimizer keeps fp32
                               # master weights

# lora: {rank: 32, alpha: 32}  # ours: train LoRA adapters instead of all DiT weights; the projector
                               # trains as usual. targets: [...] selects from self_attn.{q,k,v,o},
                               # cross_attn.{q,k,v,o}, ffn.0 and ffn.2 (default: all ten). The final
                               # model has merged weights, and the adapter in dit_lora.safetensors

train:
  parts: dit                   # what to train: dit (projector and DiT), decoder, or all; the last
                               # two need a light decoder
  steps: 25000                 # optimizer steps
  save_every: 500              # ours: steps between checkpoints
  keep_last: 3                 # ours: number of checkpoints to keep
  stop_after_skipped: 10       # ours: stop after this many consecutive non-finite gradients
  rank_timeout_seconds: 30     # ours: a rank that is silent for this long is considered dead
  recompute: auto              # ours: gradient checkpointing: off, dit (DiT blocks), all (also the
                               # VAE decoder and LPIPS), or auto (the fastest plan that fits)
  offload: auto                # ours: keep master weights, moments and EMA in host RAM: on, off, or
                               # auto (likewise)
  # condition_dropout: 0.5     # ours: fraction of samples for which a conditional light decoder
                               # gets no LQ frames, so that it has to use the latent
  validate_every: 1000         # ours: steps between validations
  validation_frames: 17        # ours: frames per validation clip
  # best_metric: lpips         # ours: selects best/: psnr (default), ssim, lpips or dists

batch:
  global: 8                    # samples per step, summed over all GPUs
  micro: 1                     # samples per forward pass on one GPU; gradients are accumulated

data:
  # train: videos              # folder of videos or frames, list file, or output of oasis-data
                               # pack; by default data/train if it exists, else videos
  # train_lq: lq               # LQ partners, if they are not next to the HQ clips
  # train_list: meta_info.txt  # the clips to take; validation_lq and validation_list likewise
  # layout: auto               # or frames, photos, pairs, files (docs/datasets.md)
  # exclude: [000, 011]        # clips to leave out
  # validation: data/val       # held-out videos
  hdr: skip                    # ours: PQ and HLG clips: skip, or pass (use the stored values)
  stills: skip                 # ours: photos: skip, still (repeat the image), or motion (simulate
                               # camera movement)
  frames: 17                   # frames per sample, of the form 4n+1
  width: 640                   # crop size in HQ pixels, multiples of 16
  height: 320
  shrink: 0                    # ours: fraction of video samples taken at half resolution
  margin: 1.5                  # DOVE: degrade a region this many times the crop size, then crop
  extra_frames: 10             # DOVE: additional frames to degrade and then discard
  flip: true                   # ours: flip half of the samples horizontally
  turn: false                  # ours: also flip vertically and transpose square crops at random
  threads: 8                   # ours: data loader threads
  ahead: 16                    # ours: samples to prefetch

degradation: stage1            # stage1, stage2, bicubic, or a file like configs/degrade/stage1.yaml

loss:                          # eq. 8 to 11
  latent: 1.0                  # weight of the latent loss (eq. 8), or off
  latent_target: encoder       # encoder (the start model's; as in the paper's main text) or
                               # projector (as in its supplement)
  reduction: mean              # ours: mean over elements, or sum as eq. 8 to 10 are written
  pixel: mse                   # mse, charbonnier, psnr (log of each clip's MSE), or off
  pixel_weight: 1.0
  psnr_epsilon: 1.0e-6         # ours: for pixel: psnr; added to the MSE, so the loss acts like mse
                               # for clips with a smaller error
  psnr_luma: 0                 # ours: for pixel: psnr; luma's fraction of the MSE, 0 to 1
  gradient: off                # ours: weight of the multi-scale image gradient loss, or off
  lpips: vgg                   # ours: LPIPS backbone: vgg, alex, or off
  lpips_weight: 1.0
  # lpips_frames: 4            # ours: apply LPIPS to this many frames of each sample, and to a
  # lpips_crop: 256            # random crop of this side; by default it sees everything
  lpips_trunk: weights/vgg16-397923af.pth
  lpips_linear: weights/LPIPS_v0.1_vgg-a78928a0.pth
  adversarial: off             # ours: weight of a GAN loss with a patch discriminator, or off
  discriminator: 64            # ours: channels in the first of the discriminator's five layers
  shift: 0                     # ours: maximum random offset per sample (0 to 15 HQ pixels), applied
                               # to prediction and target before LPIPS and the discriminator. With
                               # 0, small networks trained with LPIPS produce a faint 4-pixel grid
  warp: 0.1                    # weight of the warp loss (eq. 10), or off
  flow: raft                   # optical flow for it: raft, dis (needs no weights), or off
  raft: weights/raft-things.pth
  warp_padding: border         # ours: border or zeros
  warp_reduction: sum_pairs    # ours: over frame pairs: sum_pairs or mean_pairs
  occlusion: none              # occlusion mask: none, or fb (forward-backward consistency)

optimizer:                     # AdamW
  rate: 1.0e-4                 # learning rate; also spelled lr
  warmup: 100                  # ours: steps of linear warm-up from 0
  schedule: constant           # ours: learning rate schedule: constant, linear or cosine
  beta1: 0.9
  beta2: 0.999
  eps: 1.0e-8                  # ours
  weight_decay: 0.01           # ours: not applied to biases, norms or modulation tables
  clip: 1.0                    # ours: maximum gradient norm, or off
  ema: 0.999                   # ours: decay of the EMA of the weights, or off
