#pragma once

#include <ATen/core/Tensor.h>

/// kernels/row_gradients.h on tensors `[B, N, channels]` in any layout. Weights are `[channels]`,
/// and their gradients float32.
namespace oasis::nn {

struct RowGradients {
  at::Tensor rows;    ///< of the input rows, in their dtype
  at::Tensor weight;  ///< of the scale, weight or gate
  at::Tensor shift;   ///< of a layer norm only
};

/// Of `fused_layer_norm` for a float32 `x`.
RowGradients fused_layer_norm_backward(const at::Tensor& gradient, const at::Tensor& x,
                                       const at::Tensor& scale, double eps);

/// Of one of the two tensors of `fused_norm_rope`.
RowGradients fused_norm_rope_backward(const at::Tensor& gradient, const at::Tensor& x,
                                      const at::Tensor& weight, double eps,
                                      const at::Tensor& rotations);

/// Of `y` and `gate` in x + gate * y, for a float32 x.
RowGradients fused_add_gated_backward(const at::Tensor& gradient, const at::Tensor& y,
                                      const at::Tensor& gate);

}  // namespace oasis::nn
