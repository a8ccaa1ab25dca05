format: 1
window: [3, 5, 5]
rho: 0.5
score: forward_floor
videos: {count: 1, hash: "sha256:cae317a98ede0017dbfa84d8a179fa445be3ee8d411350de38c722b1c6151408"}
model: "sha256:bc05c50ecd39278f4128a5d4e181270b548e7eabcdb9eec95139ca437ea4b74f"
note: 'found with the weights of small on garden_party.mkv'
layers:
  - [global, window]
