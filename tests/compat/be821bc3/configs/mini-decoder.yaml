# The last step of pretraining wan-mini: its decoder learns to tolerate errors in the latent.
#   oasis-train --config mini-decoder.yaml --set data.train=FOLDER
base: mini-autoencoder.yaml
output: runs/mini-decoder
start: runs/mini-pretrain/model
pretrain: decoder

train: {steps: 2500}
loss: {latent: off}
