#pragma once

#include <ATen/core/Tensor.h>
#include <ATen/record_function.h>
#include <fmt/format.h>

#include <cmath>
#include <cstdint>
#include <vector>

#include "kernels/element.h"
#include "kernels/norm_rope.h"
#include "nn/attention/routed_attention.h"
#include "nn/cuda/kernel_device.h"
#include "oasis/core/error.h"
#include "oasis/core/token_grid.h"

/// Names the launches in the rest of the scope for profiles and for `oasis-bench --count`, with the
/// tensors that they move. One that is both read and written is listed twice.
#define OASIS_RECORD_KERNEL(name, ...) \
  RECORD_FUNCTION("oasis::" name, (std::vector<c10::IValue>{__VA_ARGS__}))

/// What calls of kernels on tensors have in common.
namespace oasis::nn {

inline bool kernel_dtype(at::ScalarType dtype) {
  return dtype == at::kFloat || dtype == at::kHalf || dtype == at::kBFloat16;
}

/// Throws `oasis::Error` for a dtype that kernels do not know.
inline kernels::Element kernel_element(at::ScalarType dtype) {
  if (dtype == at::kFloat) return kernels::Element::f32;
  if (dtype == at::kHalf) return kernels::Element::f16;
  if (dtype == at::kBFloat16) return kernels::Element::bf16;
  throw Error(fmt::format("no CUDA kernel takes {}", c10::toString(dtype)));
}

/// The values as contiguous float32 on the same device: what kernels take as weights.
inline at::Tensor kernel_weights(const at::Tensor& x) { return x.to(at::kFloat).contiguous(); }

/// `x`, or a copy of it that is contiguous and begins on a 16-byte boundary.
inline at::Tensor with_aligned_rows(const at::Tensor& x) {
  const bool aligned = reinterpret_cast<std::uintptr_t>(x.const_data_ptr()) % 16 == 0;
  return aligned && x.is_contiguous() ? x : x.clone(at::MemoryFormat::Contiguous);
}

/// Of x `[B, N, channels]` and rotations `[N, 1, head_dim / 2]`.
inline kernels::NormRopeShape norm_rope_shape(const at::Tensor& x, const at::Tensor& rotations,
                                              double eps) {
  return {x.size(0) * x.size(1), x.size(1), static_cast<int>(x.size(2)),
          static_cast<int>(2 * rotations.size(-1)), static_cast<float>(eps)};
}

/// Kernels read neighbouring channels together.
inline at::Tensor with_unit_stride(const at::Tensor& x) {
  return x.stride(3) == 1 ? x : x.contiguous();
}

/// Throws `oasis::Error` unless kernels of attention take `x` beside q: on a CUDA device, of one
/// shape `[B, N, heads, D <= 256]`, device and dtype, with the tokens of the grid.
inline void require_attention_operand(const at::Tensor& q, const at::Tensor& x,
                                      const TokenGrid& grid) {
  constexpr std::int64_t most_channels = 256;
  if (on_kernel_card(q) && q.dim() == 4 && q.size(1) == grid.count() &&
      q.size(3) <= most_channels && x.sizes() == q.sizes() && x.device() == q.device() &&
      x.scalar_type() == q.scalar_type()) {
    return;
  }
  throw Error(
      "attention: q, k and v must be CUDA tensors of one device, dtype and shape "
      "[batch, tokens, heads, dim <= 256]");
}

/// The sizes that all of these kernels ask for.
template <class Problem>
void set_sizes(Problem& problem, const at::Tensor& q, const TokenGrid& grid,
               const AttentionWindow& window) {
  problem.element = kernel_element(q.scalar_type());
  problem.batch = static_cast<int>(q.size(0));
  problem.heads = static_cast<int>(q.size(2));
  problem.head_dim = static_cast<int>(q.size(3));
  problem.frames = static_cast<int>(grid.frames);
  problem.rows = static_cast<int>(grid.rows);
  problem.cols = static_cast<int>(grid.cols);
  problem.window_frames = static_cast<int>(window.frames);
  problem.window_rows = static_cast<int>(window.rows);
  problem.window_cols = static_cast<int>(window.cols);
  problem.scale = static_cast<float>(1.0 / std::sqrt(static_cast<double>(q.size(3))));
}

}  // namespace oasis::nn
