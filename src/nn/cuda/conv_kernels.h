#pragma once

#include <ATen/core/Tensor.h>

#include "nn/conv/epilogue_operands.h"

/// Tensor wrappers of the kernels for small convolutional networks. They do not check their
/// arguments, so call them through custom_kernels.h.
namespace oasis::nn {

/// Whether the kernel supports these operands: `sums` is contiguous with 32 or 16 bits, the other
/// images have a constant pixel stride, and `out` and `residual` are both float32 or both in the
/// dtype of `sums`.
bool epilogue_kernel_takes(const EpilogueOperands& operands);
void fused_conv_epilogue(const EpilogueOperands& operands);

/// The CUDA implementation of `spread_pixels`. `result` must have a column stride of 1.
void fused_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                         const at::Tensor& result, float gain, float offset);

}  // namespace oasis::nn
