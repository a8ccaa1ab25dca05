#pragma once

#include <ATen/core/Tensor.h>

/// The DiT's fused layers as autograd functions, for inputs that `backward_kernels_serve` accepts.
/// They save only their inputs, and have no second derivatives.
namespace oasis::nn {

/// The differentiable form of `fused_layer_norm`. `x` must be float32.
at::Tensor differentiable_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                     const at::Tensor& shift, double eps, at::ScalarType dtype);

/// The differentiable form of `fused_norm_rope_copy`. The head dim must be a multiple of 8.
at::Tensor differentiable_norm_rope(const at::Tensor& x, const at::Tensor& weight, double eps,
                                    const at::Tensor& rotations);

/// x + gate * y, for float32 `x` and `gate`.
at::Tensor differentiable_add_gated(const at::Tensor& x, const at::Tensor& y,
                                    const at::Tensor& gate);

}  // namespace oasis::nn
