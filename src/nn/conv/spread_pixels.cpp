#include "nn/conv/spread_pixels.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>

#include <cstdint>

#include "core/cpu_clones.h"
#include "nn/custom_kernels.h"

namespace oasis::nn {
namespace {

using std::int64_t;

/// Values of one colour along a row, `stride` apart.
struct StridedRow {
  const float* values;
  int64_t stride;
};

/// Writes one output row. Each of `count` input pixels gives `scale` adjacent output pixels.
template <int64_t scale>
OASIS_CLONES void spread_row(StridedRow details, StridedRow pixels, int64_t count, float gain,
                             float offset, float* __restrict result) {
  for (int64_t x = 0; x < count; ++x) {
    const float* from = details.values + details.stride * x;
    const float pixel = pixels.values[pixels.stride * x];
    for (int64_t i = 0; i < scale; ++i) result[scale * x + i] = gain * (from[i] + pixel) + offset;
  }
}

using SpreadRow = void (*)(StridedRow, StridedRow, int64_t, float, float, float*);

/// Returns the `spread_row` specialisation for `scale`, or null if there is none.
SpreadRow spread_row_for(int64_t scale) {
  if (scale == 1) return spread_row<1>;
  if (scale == 2) return spread_row<2>;
  if (scale == 3) return spread_row<3>;
  if (scale == 4) return spread_row<4>;
  return nullptr;
}

}  // namespace

void spread_pixels(const at::Tensor& details, const at::Tensor& pixels, const at::Tensor& result,
                   float gain, float offset) {
  if (try_pixel_shuffle(details, pixels, result, gain, offset)) return;
  const int64_t height = details.size(0), width = details.size(1), colours = result.size(0);
  const int64_t scale = result.size(2) / width;
  const SpreadRow spread = spread_row_for(scale);
  if (!details.is_cpu() || spread == nullptr) {
    at::Tensor sum =
        details.narrow(2, 0, colours * scale * scale).unflatten(2, {colours, scale, scale});
    if (pixels.defined()) sum = sum + pixels.view({height, width, colours, 1, 1});
    result.copy_(sum.permute({2, 0, 3, 1, 4}).reshape(result.sizes())).mul_(gain).add_(offset);
    return;
  }
  const at::Tensor from = details.contiguous();
  const at::Tensor base = pixels.defined()
                              ? pixels.to(at::kFloat)
                              : at::zeros({1}, at::kFloat).expand({height, width, colours});
  at::parallel_for(0, height, 1, [&](int64_t begin, int64_t end) {
    for (int64_t row = begin; row < end; ++row) {
      for (int64_t i = 0; i < scale * colours; ++i) {
        const int64_t colour = i / scale;
        spread({from.const_data_ptr<float>() + row * from.stride(0) + scale * i, from.stride(1)},
               {base.const_data_ptr<float>() + row * base.stride(0) + colour * base.stride(2),
                base.stride(1)},
               width, gain, offset,
               static_cast<float*>(result.data_ptr()) + colour * result.stride(0) +
                   (scale * row + i % scale) * result.stride(1));
      }
    }
  });
}

}  // namespace oasis::nn
