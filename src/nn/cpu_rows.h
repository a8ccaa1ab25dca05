#pragma once

#include <ATen/core/Tensor.h>

/// The CPU counterparts of the fused CUDA row kernels, for inference. Each makes one pass over
/// memory, computes in float32 and rounds once. Every tensor with rows must pass `cpu_rows_serve`.
namespace oasis::nn {

/// Whether `x` is a contiguous, non-empty float32 or bf16 CPU tensor, outside of training.
bool cpu_rows_serve(const at::Tensor& x);

/// Computes `layer_norm` of the float32 `x`. `dtype` is float32 or bf16.
at::Tensor cpu_layer_norm(const at::Tensor& x, const at::Tensor& scale, const at::Tensor& shift,
                          double eps, at::ScalarType dtype);

/// Applies RMS norm, `weight` and the complex64 `rotations` to x `[B, N, channels]` in place.
void cpu_norm_rope(const at::Tensor& x, const at::Tensor& weight, double eps,
                   const at::Tensor& rotations);

/// Applies the tanh approximation of GELU in place.
void cpu_gelu(const at::Tensor& x);

/// Adds `gate * y` to the float32 `x` of the same shape. `gate` is `[channels]`.
void cpu_add_gated(const at::Tensor& x, const at::Tensor& y, const at::Tensor& gate);

}  // namespace oasis::nn
