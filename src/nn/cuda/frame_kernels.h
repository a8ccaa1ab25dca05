#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "kernels/yuv420_math.h"
#include "nn/color/yuv420.h"
#include "nn/conv/picture_conv.h"

/// The kernels for frames and small networks, on tensors. Callers check the arguments, and first
/// ask `kernel_enabled` (custom_kernels.h).
namespace oasis::nn {

/// As in color/yuv420.h; `rgb` is float32 with a column stride of 1.
at::Tensor fused_yuv_to_rgb(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients);
void fused_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                      const YuvPlanes& planes);

/// As in color/color_steps.h, for float32.
at::Tensor fused_cell_errors(const at::Tensor& cells, const at::Tensor& pixels);
at::Tensor fused_binomial_blur(const at::Tensor& planes, std::int64_t reach);
at::Tensor fused_add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps);

/// What follows a convolution, as `PictureConv` describes it. Images are `[H, W, O]`.
struct EpilogueOperands {
  at::Tensor sums;
  at::Tensor out;          ///< may be `sums` or `residual`
  at::Tensor bias = {};    ///< `[O]`; optional, as are the other tensors
  at::Tensor slopes = {};  ///< `[O]`
  double slope = 1;        ///< of all channels, without `slopes`
  ConvActivation activation = ConvActivation::prelu;
  at::Tensor residual = {};
  at::Tensor again = {};
};

/// Whether the kernel takes them: `sums` is contiguous and of 32 or 16 bits, the pixels of the
/// others are evenly spaced, `out` and `residual` are both float32 or both like `sums`.
bool epilogue_kernel_takes(const EpilogueOperands& operands);
void fused_conv_epilogue(const EpilogueOperands& operands);

/// As `spread_pixels`; `result` has a column stride of 1.
void fused_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                         const at::Tensor& result, float gain, float offset);

/// As in conv/non_finite.h.
void fused_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                              const at::Tensor& intact);

}  // namespace oasis::nn
