#pragma once

#include <cstdint>

#include "kernels/host_device.h"

/// The arithmetic of colour correction, shared by the CUDA kernels and the CPU code. A cell is the
/// square of `scale` x `scale` output pixels that corresponds to one input pixel.
namespace oasis::kernels {

/// The shape of a contiguous array `[planes, height, width]` of cells, and the upscaling factor.
struct CellShape {
  int planes, height, width, scale;
};

/// Clamps to [0, 1]. NaN is propagated, as in `at::clamp`.
OASIS_SHARED_INLINE float unit_clamped(float value) {
  value = value < 0.0f ? 0.0f : value;
  return value > 1.0f ? 1.0f : value;
}

OASIS_SHARED_INLINE int edge_clamped(int index, int size) {
  return index < 0 ? 0 : (index < size ? index : size - 1);
}

/// Applies the binomial filter [1 2 1] / 4.
OASIS_SHARED_INLINE float binomial_of(float before, float middle, float after) {
  return 0.5f * middle + 0.25f * (before + after);
}

/// The two cells between whose centres a pixel lies, along one axis.
struct CellPair {
  int first, second;
  float fraction;  ///< the interpolation weight of `second`
};

OASIS_SHARED_INLINE CellPair cells_around(int pixel, int scale, int cells) {
  // The distance from the centre of cell -1 to the centre of the pixel, in half pixels.
  const int half_pixels = 2 * pixel + 1 + scale;
  const int second = half_pixels / (2 * scale);
  return {edge_clamped(second - 1, cells), edge_clamped(second, cells),
          static_cast<float>(half_pixels - 2 * scale * second) / static_cast<float>(2 * scale)};
}

OASIS_SHARED_INLINE float interpolated(float first, float second, float fraction) {
  return first + fraction * (second - first);
}

}  // namespace oasis::kernels
