#pragma once

#include <ATen/core/Tensor.h>
#include <ATen/ops/pad.h>

#include <algorithm>
#include <cstdint>

namespace oasis::model {

/// Pads frames `[C, h, w]` or `[N, C, h, w]` by `right` columns and `below` rows, as spandrel does:
/// by reflection as far as the frame's size allows, and beyond that by replication.
inline at::Tensor reflection_padded(const at::Tensor& frames, std::int64_t right,
                                    std::int64_t below) {
  const std::int64_t columns = std::min(right, frames.size(-1) - 1);
  const std::int64_t rows = std::min(below, frames.size(-2) - 1);
  at::Tensor reflected = at::pad(frames, {0, columns, 0, rows}, "reflect");
  if (columns == right && rows == below) return reflected;
  return at::pad(reflected, {0, right - columns, 0, below - rows}, "replicate");
}

}  // namespace oasis::model
