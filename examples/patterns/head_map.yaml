# Five patterns from the literature, on the heads of oasis-tiny. To fine-tune with them:
#   oasis-train --config nano-stage1.yaml --set start=oasis-tiny --set head_map=examples/patterns/head_map.yaml
format: 2
window: [3, 5, 5]
patterns:
  # The temporal half of divided space-time attention (TimeSformer, arXiv 2102.05095).
  temporal: "dy == 0 and dx == 0"
  # Dilated attention (LongNet, arXiv 2307.02486), along rows and columns.
  dilated: "dy % 4 == 0 and dx % 4 == 0"
  # The first frame as an attention sink (Sparse VideoGen, arXiv 2502.01776), plus a window.
  sink_window: "kt == 0 or (abs(dt) <= 1 and abs(dy) <= 2 and abs(dx) <= 2)"
  # A band that narrows with the distance in time (Radial Attention, arXiv 2506.19852). The paper halves it in steps.
  radial: "abs(dy * W + dx) * max(1, abs(dt)) < H * W"
  # A window that moves tile by tile (Sliding Tile Attention, arXiv 2502.04507), here truncated at the border.
  sliding_tile: "abs(dt) <= 1 and abs(ky // 4 - qy // 4) <= 1 and abs(kx // 4 - qx // 4) <= 1"
layers:
  - [global, temporal, dilated, window]
  - [global, sink_window, radial, intra]
  - [global, sliding_tile, temporal, window]
