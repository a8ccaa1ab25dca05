format: 1
window: [3, 5, 5]
rho: 0.4
score: forward_floor
videos: {count: 1, hash: "sha256:89afdae05a8e70eb61632f2c5183f8ef5805131360f1f7f9fffdafd7a82d6fbc"}
model: "sha256:bc05c50ecd39278f4128a5d4e181270b548e7eabcdb9eec95139ca437ea4b74f"
note: 'found with the weights of small on one.mkv'
layers:
  - [global, window]
