#pragma once

#include <ATen/core/Tensor.h>

/// The DiT's fused layers as nodes of autograd, for rows that `backward_kernels_serve`. They keep
/// only their inputs, and have no second derivatives.
namespace oasis::nn {

/// `fused_layer_norm` of a float32 `x`.
at::Tensor differentiable_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                     const at::Tensor& shift, double eps, at::ScalarType dtype);

/// `fused_norm_rope_copy` with a head dim that is a multiple of 8.
at::Tensor differentiable_norm_rope(const at::Tensor& x, const at::Tensor& weight, double eps,
                                    const at::Tensor& rotations);

/// x + gate * y, for float32 `x` and `gate`.
at::Tensor differentiable_add_gated(const at::Tensor& x, const at::Tensor& y,
                                    const at::Tensor& gate);

}  // namespace oasis::nn
