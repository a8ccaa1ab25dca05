#include "kernels/pixel_shuffle.h"

#include <device_intrinsics.h>

#include "kernels/row_blocks.h"

namespace oasis::kernels {
namespace {

/// Each thread writes one column of the `scale` output rows that come from one input row, so a
/// block reads all channels of `details` for its pixels.
template <class T>
OASIS_KERNEL(kRowBlockThreads)
void pixel_shuffle_kernel(PixelShuffle p) {
  const RowBlockPixel at = row_block_pixel(p.scale * p.width);
  if (at.x >= p.scale * p.width) return;
  const std::int64_t y = at.y, pixel = y * p.width + at.x / p.scale;
  const float* detail = p.details + pixel * p.detail_channels + at.x % p.scale;
  for (int color = 0; color < p.colors; ++color) {
    const float base = p.base != nullptr
                           ? to_float(static_cast<const T*>(p.base)[pixel * p.colors + color])
                           : 0.0f;
    float* out = p.out + color * p.plane_stride + p.scale * y * p.row_stride + at.x;
    for (int row = 0; row < p.scale; ++row, detail += p.scale) {
      out[row * p.row_stride] = p.gain * (*detail + base) + p.offset;
    }
  }
}

}  // namespace

void pixel_shuffle(const PixelShuffle& problem, Stream stream) {
  with_element(problem.base_element, [&](auto type) {
    launch("pixel_shuffle", {row_blocks(problem.scale * problem.width, problem.height)},
           kRowBlockThreads, 0, stream, pixel_shuffle_kernel<typename decltype(type)::Type>,
           problem);
  });
}

}  // namespace oasis::kernels
