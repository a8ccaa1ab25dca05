format: 1
window: [3, 5, 5]
layers:
  - [window]
