# Pretrains the DiT of wan-mini by flow matching, on the latents of mini-autoencoder.yaml.
#   oasis-train --config mini-pretrain.yaml --set data.train=FOLDER
base: mini-autoencoder.yaml
output: runs/mini-pretrain
start: runs/mini-autoencoder/model
pretrain: dit

train: {steps: 5000}
data: {frames: 9, width: 160, height: 160}
loss: {latent: 1.0, pixel: off, gradient: off}   # latent: the MSE of the predicted velocity
optimizer: {rate: 2.0e-3, muon: 3.0e-3, weight_decay: 0.01}
