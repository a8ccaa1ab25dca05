#pragma once

#include "kernels/element.h"
#include "kernels/yuv420_math.h"

namespace oasis::kernels {

/// Upsamples chroma and applies the colour matrix. The RGB result is not clamped.
void yuv_to_rgb(const YuvImage& from, const YuvCoefficients& coefficients,
                const RgbImage<float>& to, Stream stream);

/// Applies the colour matrix, filters and subsamples chroma, and rounds once.
void rgb_to_yuv(const RgbImage<const float>& from, const YuvCoefficients& coefficients,
                const YuvImage& to, Stream stream);

}  // namespace oasis::kernels
