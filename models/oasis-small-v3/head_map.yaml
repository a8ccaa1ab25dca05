format: 1
window: [3, 5, 5]
layers:
  - [window, window, window, window, window, window]
  - [window, window, window, window, window, window]
  - [window, window, window, window, window, window]
  - [window, window, window, window, window, window]
