# A larger, sharper network than student.yaml's, trained on a GPU with LPIPS and a GAN loss.
# Pretrain without these two losses, then fine-tune with them (docs/distillation.md, "A small network"):
#   oasis-models get lpips-vgg
#   oasis-data pack packed --config student-crisp.yaml --set data.train=FOLDER --samples 20000
#   oasis-train --config student-crisp.yaml --set data.train=packed --set output=first \
#     --set loss.lpips=off --set loss.adversarial=off --set optimizer.lr=1e-3
#   oasis-train --config student-crisp.yaml --set data.train=packed --set start=first/model
base: student.yaml             # also explains `teacher`
output: runs/student-crisp
network: {channels: 64, layers: 16}  # the size of realesr-animevideov3
sharpen: {strength: 0.4}       # weaker, because LPIPS and the GAN loss sharpen too
train: {steps: 50000, validate_every: 5000}
batch: {global: 32, micro: 32}
data: {threads: 8, ahead: 64}
loss:
  lpips: vgg
  lpips_weight: 0.5
  lpips_trunk: weights/vgg16-397923af.pth
  lpips_linear: weights/LPIPS_v0.1_vgg-a78928a0.pth
  adversarial: 0.01
  shift: 7                     # prevents a 4-pixel grid artefact
optimizer: {rate: 1.0e-4, ema: 0.999}
