#pragma once

#include <ATen/core/Tensor.h>

#include "frame_ops/color/yuv420.h"
#include "kernels/yuv420_math.h"

/// What stands behind yuv420.h, for arguments that it has checked.
namespace oasis::frame_ops {

kernels::YuvCoefficients yuv_coefficients(const YuvFormat& format);

kernels::YuvImage yuv_image(const YuvPlanes& planes);

/// On the CPU. RGB is float32 with a column stride of 1.
void yuv_to_rgb_by_rows(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients,
                        const at::Tensor& rgb);
void rgb_to_yuv_by_rows(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                        const YuvPlanes& planes);

/// By LibTorch's operators on any device, in the floating-point dtype of the argument. Codes are
/// clamped, but not rounded.
at::Tensor yuv_to_rgb_by_operators(const YuvPlanes& codes,
                                   const kernels::YuvCoefficients& coefficients);
YuvPlanes rgb_to_yuv_by_operators(const at::Tensor& rgb,
                                  const kernels::YuvCoefficients& coefficients);

}  // namespace oasis::frame_ops
