#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// Pixel shuffle, plus the repeated pixel: result `[C, s h, s w]` = pixels `[h, w, C]` (undefined:
/// 0) + details `[h, w, C s s or more]`, whose channel (s c + a) s + b is the pixel in row a and
/// column b of the s x s of colour c. Details and result are float32. The sum is multiplied by
/// `gain`, and `offset` is added.
void spread_pixels(const at::Tensor& details, const at::Tensor& pixels, const at::Tensor& result,
                   float gain = 1, float offset = 0);

}  // namespace oasis::nn
