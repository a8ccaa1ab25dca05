#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "frame_ops/color/yuv420.h"
#include "kernels/yuv420_math.h"

/// Tensor wrappers of the CUDA kernels for frames. They do not validate their arguments, and are
/// called through custom_kernels.h.
namespace oasis::frame_ops {

/// The conversions of color/yuv420.h. `rgb` is float32 with a column stride of 1.
at::Tensor fused_yuv_to_rgb(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients);
void fused_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                      const YuvPlanes& planes);

/// The colour correction steps of color/color_steps.h, for float32.
at::Tensor fused_cell_errors(const at::Tensor& cells, const at::Tensor& pixels);
at::Tensor fused_binomial_blur(const at::Tensor& planes, std::int64_t reach);
at::Tensor fused_add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps);

/// The kernel behind `replace_non_finite` in non_finite.h.
void fused_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                              const at::Tensor& intact);

}  // namespace oasis::frame_ops
