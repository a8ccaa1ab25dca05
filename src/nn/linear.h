#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// `at::linear`, by oneDNN where that is faster on a CPU. On CUDA it is always one matmul of all
/// rows. For a strided `x`, LibTorch would broadcast `weight` over a batch, and on RTX 50 GPUs
/// cuBLAS 13.1.0 to 13.6.0 then reads out of bounds (NVIDIA bug 6040940).
at::Tensor linear(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias = {});

/// On CUDA, copies an operand of a batched matmul whose matrices are broadcast or interleaved,
/// which meets the same bug if they are small. The CPU keeps its strides, and so its rounding.
inline at::Tensor separate_matrices(const at::Tensor& x) {
  return x.is_cuda() ? x.contiguous() : x;
}

}  // namespace oasis::nn
