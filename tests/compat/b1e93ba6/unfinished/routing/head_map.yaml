format: 1
window: [3, 5, 5]
rho: 0.4
score: forward_floor
videos: {count: 2, hash: "sha256:c484fa81bcf6585c51f7041fcb7a24ba9cf0d21a43495717822bf6ac99728276"}
model: "sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa"
note: 'found with the weights of small on frames, one.mkv'
layers:
  - [global]
