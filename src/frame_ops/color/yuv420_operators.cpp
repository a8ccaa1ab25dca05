#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <cstdint>
#include <span>

#include "frame_ops/color/yuv420_paths.h"
#include "kernels/yuv420_math.h"

namespace oasis::frame_ops {
namespace {

/// Filters `x` with `taps` along `axis`, and returns `count` values. The first tap of output j
/// reads input `step * j - reach`; edges are mirrored as in `kernels::mirrored_index`. The indices
/// are computed on the device to avoid an upload.
at::Tensor filtered_along(const at::Tensor& x, std::int64_t axis, std::int64_t padded,
                          std::span<const float> taps, std::int64_t reach, std::int64_t step,
                          std::int64_t count) {
  const std::int64_t span = step * (count - 1) + 1, tap_count = std::ssize(taps);
  at::Tensor index = at::arange(-reach, span + tap_count - 1 - reach, x.options().dtype(at::kLong));
  index = at::maximum(index, -1 - index);
  index = at::minimum(index, 2 * padded - 1 - index).clamp_max(x.size(axis) - 1);
  const at::Tensor seen = x.index_select(axis, index);
  at::Tensor sum = seen.slice(axis, 0, span, step) * taps[0];
  for (std::int64_t i = 1; i < tap_count; ++i) {
    sum.add_(seen.slice(axis, i, i + span, step), taps[static_cast<std::size_t>(i)]);
  }
  return sum;
}

/// Upsamples `chroma` x2 along `axis`, and crops the result to `size` pixels.
at::Tensor upsampled_chroma(const at::Tensor& chroma, std::int64_t axis, std::int64_t size,
                            const kernels::ChromaFilter& filter) {
  const std::int64_t padded = kernels::padded_luma_size(static_cast<int>(size)) / 2;
  const auto phase = [&](int odd) {
    return filtered_along(chroma, axis, padded, filter.up[odd], kernels::kChromaUpReach, 1,
                          chroma.size(axis));
  };
  return at::stack({phase(0), phase(1)}, axis + 1).flatten(axis, axis + 1).narrow(axis, 0, size);
}

at::Tensor subsampled_chroma(const at::Tensor& chroma, std::int64_t axis,
                             const kernels::ChromaFilter& filter) {
  const std::int64_t size = chroma.size(axis);
  return filtered_along(chroma, axis, kernels::padded_luma_size(static_cast<int>(size)),
                        filter.down, kernels::kChromaDownReach, 2, (size + 1) / 2);
}

}  // namespace

at::Tensor yuv_to_rgb_by_operators(const YuvPlanes& codes,
                                   const kernels::YuvCoefficients& coefficients) {
  const kernels::YuvCoefficients& c = coefficients;
  at::Tensor chroma = at::stack({codes.u, codes.v}).sub_(c.chroma_zero);
  chroma = upsampled_chroma(chroma, 1, codes.y.size(0), c.vertical);
  chroma = upsampled_chroma(chroma, 2, codes.y.size(1), c.horizontal);
  const at::Tensor y = (codes.y - c.luma_zero).mul_(c.luma_step), u = chroma[0], v = chroma[1];
  return at::stack({y.add(v, c.r_v), y.add(u, c.g_u).add_(v, c.g_v), y.add(u, c.b_u)});
}

YuvPlanes rgb_to_yuv_by_operators(const at::Tensor& rgb,
                                  const kernels::YuvCoefficients& coefficients) {
  const kernels::YuvCoefficients& c = coefficients;
  const auto component = [&](const float* row) {
    return (rgb[0] * row[0]).add_(rgb[1], row[1]).add_(rgb[2], row[2]);
  };
  const auto codes = [&](const at::Tensor& values, float zero) {
    return values.add_(zero).nan_to_num_(0.0).clamp_(0, c.top);
  };
  const auto chroma = [&](const float* row) {
    const at::Tensor rows = subsampled_chroma(component(row), 0, c.vertical);
    return codes(subsampled_chroma(rows, 1, c.horizontal), c.chroma_zero);
  };
  return {codes(component(c.to_y), c.luma_zero), chroma(c.to_u), chroma(c.to_v)};
}

}  // namespace oasis::frame_ops
