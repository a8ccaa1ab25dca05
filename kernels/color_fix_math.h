#pragma once

#include <cstdint>

#include "kernels/host_device.h"

/// The arithmetic of colour correction, for the kernels and the CPU alike. A cell is the square of
/// `scale` x `scale` output pixels that one input pixel becomes.
namespace oasis::kernels {

/// Of contiguous planes of cells.
struct CellShape {
  int planes, height, width, scale;
};

/// NaN stays, as in `at::clamp`.
OASIS_SHARED_INLINE float unit_clamped(float value) {
  value = value < 0.0f ? 0.0f : value;
  return value > 1.0f ? 1.0f : value;
}

OASIS_SHARED_INLINE int edge_clamped(int index, int size) {
  return index < 0 ? 0 : (index < size ? index : size - 1);
}

/// [1 2 1] / 4.
OASIS_SHARED_INLINE float binomial_of(float before, float middle, float after) {
  return 0.5f * middle + 0.25f * (before + after);
}

/// The two cells between whose centres a pixel lies, along one axis.
struct CellPair {
  int first, second;
  float fraction;  ///< the weight of the second
};

OASIS_SHARED_INLINE CellPair cells_around(int pixel, int scale, int cells) {
  const int half_pixels = 2 * pixel + 1 + scale;  // from the centre of cell -1
  const int second = half_pixels / (2 * scale);
  return {edge_clamped(second - 1, cells), edge_clamped(second, cells),
          static_cast<float>(half_pixels - 2 * scale * second) / static_cast<float>(2 * scale)};
}

OASIS_SHARED_INLINE float interpolated(float first, float second, float fraction) {
  return first + fraction * (second - first);
}

}  // namespace oasis::kernels
