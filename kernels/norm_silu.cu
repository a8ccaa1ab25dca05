#include "kernels/norm_silu.h"

#include <device_intrinsics.h>

#include "kernels/narrow_rows.h"
#include "kernels/silu.h"

namespace oasis::kernels {
namespace {

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void norm_silu_kernel(const T* x, const T* bias, const T* gain, std::int64_t rows, int channels,
                      int log2_lanes, T* out) {
  const std::int64_t row = narrow_row(log2_lanes);
  float values[kNarrowRowItems][8];
  float squares = 0.0f;
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (row < rows && channel < channels) load_floats(x + row * channels + channel, values[item]);
  }
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (row >= rows || channel >= channels) continue;
    float biases[8] = {};
    if (bias != nullptr) load_floats(bias + channel, biases);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      values[item][i] += biases[i];
      squares += values[item][i] * values[item][i];
    }
  }
  const float scale = pixel_norm_scale(narrow_row_sum(squares, log2_lanes), channels);
  if (row >= rows) return;
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (channel >= channels) continue;
    float gains[8];
    load_floats(gain + channel, gains);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      values[item][i] = silu(values[item][i] * scale * gains[i]);
    }
    store_floats(out + row * channels + channel, values[item]);
  }
}

}  // namespace

void norm_silu(Element element, const void* x, const void* bias, const void* gain,
               std::int64_t rows, int channels, void* out, Stream stream) {
  const bool aligned = aligned_16(x) && aligned_16(bias) && aligned_16(gain) && aligned_16(out);
  const auto grid = narrow_row_launch("norm_silu", rows, channels, aligned);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("norm_silu", {grid.blocks}, kNarrowRowThreads, 0, stream, norm_silu_kernel<T>,
           static_cast<const T*>(x), static_cast<const T*>(bias), static_cast<const T*>(gain), rows,
           channels, grid.log2_lanes, static_cast<T*>(out));
  });
}

}  // namespace oasis::kernels
