format: 1
window: [3, 5, 5]
rho: 0.4
score: forward_floor
videos: {count: 1, hash: "sha256:89afdae05a8e70eb61632f2c5183f8ef5805131360f1f7f9fffdafd7a82d6fbc"}
model: "sha256:91f5589fd3c4833cb596eab9198722324f9449257d96457d0f2bfbe8195deffa"
note: 'found with the weights of small on one.mkv'
layers:
  - [global]
