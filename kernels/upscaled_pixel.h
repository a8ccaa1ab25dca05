#pragma once

#include <device_intrinsics.h>

#include <cstdint>

#include "kernels/color_fix_math.h"

namespace oasis::kernels {

/// Samples one pixel of the bilinear upscaling by `scale` of planes `[C, height, width]`.
class UpscaledPixel {
 public:
  OASIS_DEVICE UpscaledPixel(int y, int x, int scale, int height, int width)
      : down_(cells_around(y, scale, height)),
        across_(cells_around(x, scale, width)),
        height_(height),
        width_(width) {}

  OASIS_DEVICE float of(const float* planes, int plane = 0) const {
    const float upper = in_row(planes, plane, down_.first);
    return upper + down_.fraction * (in_row(planes, plane, down_.second) - upper);
  }

 private:
  OASIS_DEVICE float in_row(const float* planes, int plane, int y) const {
    const float* row = planes + (static_cast<std::int64_t>(plane) * height_ + y) * width_;
    return row[across_.first] + across_.fraction * (row[across_.second] - row[across_.first]);
  }

  CellPair down_, across_;
  int height_, width_;
};

}  // namespace oasis::kernels
