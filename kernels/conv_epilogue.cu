#include "kernels/conv_epilogue.h"

#include <device_intrinsics.h>

#include "kernels/vector_access.h"

namespace oasis::kernels {
namespace {

constexpr int kEpilogueThreads = 256;

OASIS_DEVICE float activated(EpilogueActivation activation, float y, float slope, float residual) {
  if (activation == EpilogueActivation::prelu) return (y < 0.0f ? slope * y : y) + residual;
  const float sigmoid = 1.0f / (1.0f + exp2_approx(-1.4426950408889634f * y));
  if (activation == EpilogueActivation::silu) return y * sigmoid + residual;
  return (y + residual) * (sigmoid - 0.5f);
}

/// Loads `chunk` elements starting at `offset`, or fills `values` with `otherwise` if `array` is
/// null.
template <class T, int chunk>
OASIS_DEVICE void load_or(const void* array, std::int64_t offset, float otherwise,
                          float (&values)[chunk]) {
  if (array != nullptr) return load_floats(static_cast<const T*>(array) + offset, values);
  OASIS_UNROLL for (float& value : values) value = otherwise;
}

/// Each thread processes `chunk` channels of one pixel.
template <class T, class Out, int chunk>
OASIS_KERNEL(kEpilogueThreads)
void conv_epilogue_kernel(ConvEpilogue p) {
  const std::int64_t block = block_index().x;
  const std::int64_t first = (block * kEpilogueThreads + thread_index()) * chunk;
  const std::int64_t pixel = first / p.channels, channel = first - pixel * p.channels;
  if (pixel >= p.pixels) return;
  float values[chunk], biases[chunk], slopes[chunk], residuals[chunk];
  load_floats(static_cast<const T*>(p.sums) + first, values);
  load_or<T>(p.bias, channel, 0.0f, biases);
  load_or<T>(p.slopes, channel, p.slope, slopes);
  load_or<Out>(p.residual, pixel * p.residual_stride + channel, 0.0f, residuals);
  OASIS_UNROLL for (int i = 0; i < chunk; ++i) {
    values[i] = activated(p.activation, values[i] + biases[i], slopes[i], residuals[i]);
  }
  store_floats(static_cast<Out*>(p.out) + pixel * p.out_stride + channel, values);
  if (p.again != nullptr) {
    store_floats(static_cast<T*>(p.again) + pixel * p.again_stride + channel, values);
  }
}

template <class T, class Out>
void launch_epilogue(const ConvEpilogue& p, Stream stream) {
  const bool vectors = (p.channels | p.residual_stride | p.out_stride | p.again_stride) % 8 == 0 &&
                       aligned_16(p.sums) && aligned_16(p.bias) && aligned_16(p.slopes) &&
                       aligned_16(p.residual) && aligned_16(p.out) && aligned_16(p.again);
  const std::int64_t threads = p.pixels * p.channels / (vectors ? 8 : 1);
  const auto blocks = static_cast<int>((threads + kEpilogueThreads - 1) / kEpilogueThreads);
  const auto kernel = vectors ? conv_epilogue_kernel<T, Out, 8> : conv_epilogue_kernel<T, Out, 1>;
  launch("conv_epilogue", {blocks}, kEpilogueThreads, 0, stream, kernel, p);
}

}  // namespace

void conv_epilogue(const ConvEpilogue& problem, Stream stream) {
  with_element(problem.element, [&](auto type) {
    using T = typename decltype(type)::Type;
    if (problem.float_out) return launch_epilogue<T, float>(problem, stream);
    launch_epilogue<T, T>(problem, stream);
  });
}

}  // namespace oasis::kernels
