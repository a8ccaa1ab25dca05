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

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void norm_silu_backward_kernel(const T* dy, const T* x, const T* gain, std::int64_t rows,
                               int channels, int log2_lanes, T* dx) {
  const std::int64_t row = narrow_row(log2_lanes);
  float values[kNarrowRowItems][8] = {};
  float gradients[kNarrowRowItems][8] = {};
  float squares = 0.0f;
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (row >= rows || channel >= channels) continue;
    load_floats(x + row * channels + channel, values[item]);
    load_floats(dy + row * channels + channel, gradients[item]);
    OASIS_UNROLL for (float value : values[item]) squares += value * value;
  }
  squares = narrow_row_sum(squares, log2_lanes);
  const float scale = pixel_norm_scale(squares, channels);
  float along_x = 0.0f;
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (channel >= channels) continue;
    float gains[8];
    load_floats(gain + channel, gains);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      const float z = values[item][i] * scale * gains[i];
      const float sigmoid = divide_approx(1.0f, sigmoid_denominator(z));
      gradients[item][i] *= sigmoid * (1.0f + z * (1.0f - sigmoid)) * gains[i];
      along_x += gradients[item][i] * values[item][i];
    }
  }
  along_x = narrow_row_sum(along_x, log2_lanes);
  // Below its clamp the norm is a constant.
  const float projection = sqrtf(squares) > kLeastPixelNorm ? along_x / squares : 0.0f;
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (row >= rows || channel >= channels) continue;
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      gradients[item][i] = scale * (gradients[item][i] - projection * values[item][i]);
    }
    store_floats(dx + row * channels + channel, gradients[item]);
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

void norm_silu_backward(Element element, const void* dy, const void* x, const void* gain,
                        std::int64_t rows, int channels, void* dx, Stream stream) {
  const bool aligned = aligned_16(dy) && aligned_16(x) && aligned_16(gain) && aligned_16(dx);
  const auto grid = narrow_row_launch("norm_silu_backward", rows, channels, aligned);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("norm_silu_backward", {grid.blocks}, kNarrowRowThreads, 0, stream,
           norm_silu_backward_kernel<T>, static_cast<const T*>(dy), static_cast<const T*>(x),
           static_cast<const T*>(gain), rows, channels, grid.log2_lanes, static_cast<T*>(dx));
  });
}

}  // namespace oasis::kernels
