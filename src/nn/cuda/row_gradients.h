#pragma once

#include <ATen/core/Tensor.h>

#include "nn/cuda/trial.h"

/// Wrappers of kernels/row_gradients.h for tensors `[B, N, channels]` in any layout. Weights are
/// `[channels]`, and their gradients are float32.
namespace oasis::nn {

struct RowGradients {
  at::Tensor rows;    ///< the gradient of the input rows, in their dtype
  at::Tensor weight;  ///< the gradient of the scale, weight or gate
  at::Tensor shift;   ///< the gradient of the shift; defined only for a layer norm
};

/// The backward pass of `fused_layer_norm`, for a float32 `x`.
RowGradients fused_layer_norm_backward(const at::Tensor& gradient, const at::Tensor& x,
                                       const at::Tensor& scale, double eps);

/// The backward pass of `fused_norm_rope`, for one of its two tensors (q or k).
RowGradients fused_norm_rope_backward(const at::Tensor& gradient, const at::Tensor& x,
                                      const at::Tensor& weight, double eps,
                                      const at::Tensor& rotations);

/// Returns the gradients of `y` and `gate` in x + gate * y, for a float32 x.
RowGradients fused_add_gated_backward(const at::Tensor& gradient, const at::Tensor& y,
                                      const at::Tensor& gate);

namespace self_check {

void check_modulated_norm_backward(Trial& trial);
void check_norm_rope_backward(Trial& trial);
void check_gated_residual_backward(Trial& trial);

}  // namespace self_check
}  // namespace oasis::nn
