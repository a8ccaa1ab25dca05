#pragma once

#include <torch/types.h>

#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

namespace oasis::test {

inline const std::vector<std::string> kFlowKinds = {"smooth", "integer", "random", "far_outside",
                                                    "non_finite"};

/// Positions `[batch, 2, rows, cols]` for `Correlation::lookup`, moved by one of `kFlowKinds`.
inline at::Tensor lookup_positions(const std::string& kind, std::int64_t batch, std::int64_t rows,
                                   std::int64_t cols) {
  const at::Tensor grid = at::stack(at::meshgrid({at::arange(cols), at::arange(rows)}, "xy"));
  at::Tensor coords = grid + 3 * (grid / 20 + at::randn({batch, 2, 1, 1})).sin();
  // Many of these windows end exactly at the edge of their tile's patch.
  if (kind == "integer") return (coords + 2 * at::randn_like(coords)).round();
  if (kind == "random") return coords + at::randn_like(coords) * cols / 3;
  std::vector<float> extremes;
  if (kind == "far_outside") extremes = {1e3F, -1e3F, 3e9F, -3e38F};
  if (kind == "non_finite") extremes = {NAN, INFINITY, -INFINITY};
  for (const float value : extremes) coords.masked_fill_(at::rand_like(coords) < 0.02, value);
  if (!extremes.empty()) coords.slice(2, 8, 16).fill_(extremes.front());  // whole tiles
  return coords;
}

}  // namespace oasis::test
