format: 2
window: [3, 5, 5]
rho: 0.5
score: forward_floor
videos: {count: 1, hash: "sha256:89afdae05a8e70eb61632f2c5183f8ef5805131360f1f7f9fffdafd7a82d6fbc"}
model: "sha256:f10f72ee0b1f31665c6b630f3ced03289586c1faf28f5696de161775db99612e"
note: 'found with the weights of small on one.mkv'
patterns:
  strided: "dt % 2 == 0 and abs(dx) <= 1"
layers:
  - [strided, global]
