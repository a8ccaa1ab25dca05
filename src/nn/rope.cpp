#include "nn/rope.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <tuple>

#include "nn/cpu_rows.h"
#include "nn/custom_kernels.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

constexpr double kTheta = 10000.0;
constexpr std::size_t kCachedGrids = 4;

/// Angles `[length, pairs]` of one axis, float64.
at::Tensor axis_angles(std::int64_t length, std::int64_t pairs, at::Device device,
                       std::int64_t first = 0) {
  const auto options = at::TensorOptions(at::kDouble).device(device);
  const auto exponents = at::arange(pairs, options) / static_cast<double>(pairs);
  const auto positions = at::arange(first, first + length, options);
  return positions.unsqueeze(1) * at::pow(kTheta, -exponents).unsqueeze(0);
}

}  // namespace

at::Tensor rope_rotations(const TokenGrid& grid, std::int64_t head_dim, at::ScalarType dtype,
                          at::Device device, std::int64_t first_frame) {
  if (head_dim <= 0 || head_dim % 2 != 0) {
    throw Error(fmt::format("rotary embedding needs an even head dim, not {}", head_dim));
  }
  const auto spatial = head_dim / 2 / 3;
  const auto temporal = head_dim / 2 - 2 * spatial;
  const auto [t, h, w] = std::tuple(grid.frames, grid.rows, grid.cols);
  const auto frames = axis_angles(t, temporal, device, first_frame).view({t, 1, 1, temporal});
  const auto rows = axis_angles(h, spatial, device).view({1, h, 1, spatial});
  const auto cols = axis_angles(w, spatial, device).view({1, 1, w, spatial});
  const auto angles = at::cat({frames.expand({t, h, w, temporal}), rows.expand({t, h, w, spatial}),
                               cols.expand({t, h, w, spatial})},
                              3)
                          .view({grid.count(), 1, head_dim / 2});
  return at::complex(angles.cos().to(dtype), angles.sin().to(dtype));
}

at::Tensor apply_rope(const at::Tensor& x, const at::Tensor& rotations) {
  auto pairs = at::view_as_complex(x.unflatten(-1, {x.size(-1) / 2, 2}));
  if (at::GradMode::is_enabled()) return at::view_as_real(pairs * rotations).flatten(-2);
  pairs.mul_(rotations);
  return x;
}

QueriesKeys norm_rope(const at::Tensor& q, const at::Tensor& k, const RmsNorm& norm_q,
                      const RmsNorm& norm_k, std::int64_t heads, const at::Tensor& rotations) {
  const auto split = [&](const at::Tensor& x) {
    return x.view({x.size(0), x.size(1), heads, x.size(2) / heads});
  };
  if (const auto fused =
          try_norm_rope(q, k, norm_q->weight, norm_k->weight, norm_q->eps(), rotations)) {
    return {split(fused->first), split(fused->second)};
  }
  const auto turned = [&](const at::Tensor& x, const RmsNorm& norm) {
    if (cpu_rows_serve(x) && rotations.scalar_type() == at::kComplexFloat) {
      cpu_norm_rope(x, norm->weight, norm->eps(), rotations);
      return split(x);
    }
    return apply_rope(split(norm->forward(x)), rotations).to(x.scalar_type());
  };
  return {turned(q, norm_q), turned(k, norm_k)};
}

at::Tensor RopeCache::get(const TokenGrid& grid, at::ScalarType dtype, at::Device device) {
  const auto complex_dtype = at::toComplexType(dtype);
  for (const auto& [known, rotations] : entries_) {
    if (known == grid && rotations.scalar_type() == complex_dtype && rotations.device() == device) {
      return rotations;
    }
  }
  // A table first asked for during inference must still serve a later training step.
  const c10::InferenceMode ordinary_tensors(false);
  if (entries_.size() >= kCachedGrids) entries_.erase(entries_.begin());
  entries_.emplace_back(grid, rope_rotations(grid, head_dim_, dtype, device));
  return entries_.back().second;
}

}  // namespace oasis::nn
