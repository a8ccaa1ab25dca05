#include "kernels/overflow_guard.h"

#include <device_intrinsics.h>

#include <cfloat>

#include "kernels/row_blocks.h"

namespace oasis::kernels {
namespace {

/// Each thread checks one column of `scale` pixels, the height of a cell.
OASIS_KERNEL(kRowBlockThreads)
void replace_non_finite_kernel(float* pixels, const float* cells, int width, int scale,
                               float* intact) {
  const RowBlockPixel at = row_block_pixel(scale * width);
  if (at.x >= scale * width) return;
  const std::int64_t y = at.y;
  for (int row = 0; row < scale; ++row) {
    float& pixel = pixels[(scale * y + row) * scale * width + at.x];
    if (pixel >= -FLT_MAX && pixel <= FLT_MAX) continue;
    pixel = cells[y * width + at.x / scale];
    *intact = 0.0f;  // the race is harmless: all threads write the same value
  }
}

}  // namespace

void replace_non_finite(float* pixels, const float* cells, int rows, int width, int scale,
                        float* intact, Stream stream) {
  launch("replace_non_finite", {row_blocks(scale * width, rows)}, kRowBlockThreads, 0, stream,
         replace_non_finite_kernel, pixels, cells, width, scale, intact);
}

}  // namespace oasis::kernels
