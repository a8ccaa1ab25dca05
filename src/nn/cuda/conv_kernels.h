#pragma once

#include <ATen/core/Tensor.h>

#include "nn/conv/epilogue_operands.h"

/// The kernels for small convolutional networks, on tensors. Callers check the arguments, and go
/// through custom_kernels.h.
namespace oasis::nn {

/// Whether the kernel takes them: `sums` is contiguous and of 32 or 16 bits, the pixels of the
/// others are evenly spaced, `out` and `residual` are both float32 or both like `sums`.
bool epilogue_kernel_takes(const EpilogueOperands& operands);
void fused_conv_epilogue(const EpilogueOperands& operands);

/// As `spread_pixels`; `result` has a column stride of 1.
void fused_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                         const at::Tensor& result, float gain, float offset);

}  // namespace oasis::nn
