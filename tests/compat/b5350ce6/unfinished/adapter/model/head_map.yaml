format: 1
window: [1, 3, 3]
layers:
  - [window, global]
