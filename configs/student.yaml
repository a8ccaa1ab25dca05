# A small per-frame network that runs fast on a laptop and trains on a CPU in minutes to hours.
# Keys without a comment are explained in docs/configuration.md.
#   build/bin/oasis-data pack packed --config student.yaml --set data.train=FOLDER --samples 2000
#   build/bin/oasis-train --config student.yaml --set data.train=packed
output: runs/student
network:                       # size of a new network; with `start`, that model's size is used
  channels: 48                 # channels of each convolution
  layers: 8                    # convolutions between the first and the last
  # scale: 4                   # 1, 2, 3 or 4
# start: realesr-animevideov3  # fine-tune a Compact network: a name, a folder or a weight file
# teacher: realesrgan-x4plus   # distil any model that oasis-infer accepts: oasis-data pack stores
                               # its outputs, which replace HQ as the targets
teacher_frames: 17             # frames per sample when the teacher is a multi-frame model
sharpen:                       # unsharp mask applied to the HQ targets, if there is no teacher
  radius: 2.5                  # in HQ pixels
  strength: 0.8                # 0 disables sharpening
  threshold: 8                 # minimum local contrast to sharpen, in 8-bit code values
seed: 0
precision: fp32

train: {steps: 12000, save_every: 500, keep_last: 2, validate_every: 2000, validation_frames: 5}
batch: {global: 4, micro: 4}
data:
  # train: videos              # videos and photos, or output of oasis-data pack
  # validation: data/val
  stills: motion
  frames: 1
  width: 256                   # crop size in HQ pixels; the network's input is 4x smaller
  height: 256
  shrink: 0.5                  # half-resolution samples have finer texture
  margin: 1.0
  extra_frames: 0
  turn: true
  threads: 1
  ahead: 8
degradation: stage1
loss: {pixel: charbonnier, gradient: 0.5, lpips: off, shift: 3, warp: off}
optimizer: {rate: 1.0e-3, warmup: 100, schedule: cosine, weight_decay: 0, clip: 1.0, ema: 0.995}
