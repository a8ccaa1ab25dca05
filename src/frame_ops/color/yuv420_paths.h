#pragma once

#include <ATen/core/Tensor.h>

#include "frame_ops/color/yuv420.h"
#include "kernels/yuv420_math.h"

/// The implementations of the conversions in yuv420.h. They assume validated arguments.
namespace oasis::frame_ops {

kernels::YuvCoefficients yuv_coefficients(const YuvFormat& format);

kernels::YuvImage yuv_image(const YuvPlanes& planes);

/// The CPU implementations. `rgb` is float32 with a column stride of 1.
void yuv_to_rgb_by_rows(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients,
                        const at::Tensor& rgb);
void rgb_to_yuv_by_rows(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                        const YuvPlanes& planes);

/// The implementations with LibTorch's operators, for any device. They compute in the
/// floating-point dtype of the argument. YUV results are clamped, but not rounded.
at::Tensor yuv_to_rgb_by_operators(const YuvPlanes& codes,
                                   const kernels::YuvCoefficients& coefficients);
YuvPlanes rgb_to_yuv_by_operators(const at::Tensor& rgb,
                                  const kernels::YuvCoefficients& coefficients);

}  // namespace oasis::frame_ops
