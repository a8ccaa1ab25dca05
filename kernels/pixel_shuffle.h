#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// The operands of a pixel shuffle with a skip connection. With s = `scale`, it computes
/// `out[c, s y + a, s x + b] = gain (details[y, x, (s c + a) s + b] + base[y, x, c]) + offset`.
struct PixelShuffle {
  int height = 0, width = 0, colors = 0, scale = 1;
  const float* details = nullptr;  ///< contiguous `[height, width, detail_channels]`
  int detail_channels = 0;
  Element base_element = Element::f32;
  const void* base = nullptr;  ///< contiguous `[height, width, colors]`, or null for zeros
  float gain = 1.0f, offset = 0.0f;
  float* out = nullptr;  ///< the column stride must be 1
  std::int64_t plane_stride = 0, row_stride = 0;
};

void pixel_shuffle(const PixelShuffle& problem, Stream stream);

}  // namespace oasis::kernels
