#pragma once

#include <ATen/core/Tensor.h>

#include "nn/attention/routed_attention.h"

/// What the custom kernels must compute (nn/cuda_kernels.h), by LibTorch's operators on small
/// float64 tensors on the CPU. Gradients are written out, so that no autograd is needed.
namespace oasis::nn::self_check {

/// x `[B, N, channels]`, `weight` `[channels]`, `angles` `[N, 1, head_dim / 2]`.
at::Tensor reference_norm_rope(const at::Tensor& x, const at::Tensor& weight,
                               const at::Tensor& angles, double eps);

/// Along the last dimension.
at::Tensor reference_norm_silu(const at::Tensor& x, const at::Tensor& gain);

/// The gradient of x in x / sqrt(mean(x²) + eps) along the last dimension, from that of the result.
at::Tensor reference_rms_norm_gradient(const at::Tensor& gradient, const at::Tensor& x, double eps);

/// `[N, N]` of bool: whether the key (column) is in the window of the query (row).
at::Tensor window_mask(const TokenGrid& grid, const AttentionWindow& window);

/// Attention over the keys that a mask allows; 0 for a query without keys.
class ReferenceAttention {
 public:
  /// q `[B, N, heads, D]`, k and v `[B, M, heads, D]`; `mask` broadcasts to `[B, heads, N, M]`.
  ReferenceAttention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                     const at::Tensor& mask);

  at::Tensor output() const;                       ///< like q
  at::Tensor log_sum_exp() const { return lse_; }  ///< `[B, heads, N]`

  struct Gradients {
    at::Tensor dq, dk, dv;
  };
  Gradients gradients(const at::Tensor& output_gradient) const;

 private:
  at::Tensor q_, k_, v_;  ///< heads before tokens
  at::Tensor lse_, weights_;
};

/// As `routing_cells`: `[B, heads, N, 4, 3]`.
at::Tensor reference_routing_cells(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                                   const AttentionWindow& window);

}  // namespace oasis::nn::self_check
