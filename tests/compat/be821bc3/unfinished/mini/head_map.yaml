format: 1
window: [3, 5, 5]
rho: 0.4
score: forward_floor
videos: {count: 2, hash: "sha256:238c9205ece8c452fc246ae2f6f013eac9c06a810c09646ab299d7659572cb46"}
model: "sha256:6bff59c9afa068c49993ec1e9b22df7ba9dd3226746181114dbf33ce995a1ffe"
note: 'found with the weights of wan-mini on one.mkv, two.mkv'
layers:
  - [window, window, window, window, global, global]
  - [global, window, window, window, window, global]
  - [window, window, global, window, global, global]
  - [global, window, window, global, global, window]
