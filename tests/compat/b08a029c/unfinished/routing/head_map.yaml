format: 1
window: [3, 5, 5]
rho: 0.4
score: output
videos: {count: 2, hash: "sha256:75367aa2e6ce7446ad1eb7a3d5af06f872837d50f55d242b8789b6e0424e30c2"}
model: "sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa"
note: 'found with the weights of small on frames, one.mkv'
layers:
  - [global]
