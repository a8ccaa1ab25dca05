#pragma once

#include <ATen/core/Tensor.h>

#include "nn/attention/routed_attention.h"

/// Reference implementations of the custom kernels (nn/custom_kernels.h), using LibTorch's
/// operators on small float64 tensors on the CPU. Gradients use explicit formulas, so no autograd
/// is needed.
namespace oasis::nn::self_check {

/// Applies RMS norm and RoPE. x is `[B, N, channels]`, `weight` is `[channels]`, and `angles` is
/// `[N, 1, head_dim / 2]`.
at::Tensor reference_norm_rope(const at::Tensor& x, const at::Tensor& weight,
                               const at::Tensor& angles, double eps);

/// Applies RMS norm along the last dimension, and then SiLU.
at::Tensor reference_norm_silu(const at::Tensor& x, const at::Tensor& gain);

/// Returns the gradient of x in x / sqrt(mean(x²) + eps), given the gradient of the result. The
/// mean is along the last dimension.
at::Tensor reference_rms_norm_gradient(const at::Tensor& gradient, const at::Tensor& x, double eps);

/// `[N, N]` of bool: whether the key (column) is in the window of the query (row).
at::Tensor window_mask(const TokenGrid& grid, const AttentionWindow& window);

/// Attention over the keys that a mask allows. The output is 0 for a query without keys.
class ReferenceAttention {
 public:
  /// q `[B, N, heads, D]`, k and v `[B, M, heads, D]`; `mask` broadcasts to `[B, heads, N, M]`.
  ReferenceAttention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                     const at::Tensor& mask);

  at::Tensor output() const;                       ///< has the shape of q
  at::Tensor log_sum_exp() const { return lse_; }  ///< `[B, heads, N]`

  struct Gradients {
    at::Tensor dq, dk, dv;
  };
  Gradients gradients(const at::Tensor& output_gradient) const;

 private:
  at::Tensor q_, k_, v_;  ///< transposed to `[B, heads, tokens, D]`
  at::Tensor lse_, weights_;
};

/// The reference for `try_routing_cells`. Returns `[B, heads, N, 4, 3]`.
at::Tensor reference_routing_cells(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                                   const AttentionWindow& window);

}  // namespace oasis::nn::self_check
