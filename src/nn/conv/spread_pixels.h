#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// Pixel shuffle with a nearest-neighbour skip connection. Writes `gain` * (shuffled `details` +
/// upscaled `pixels`) + `offset` to `result` `[C, s h, s w]`. `pixels` is `[h, w, C]`, or undefined
/// for zeros. `details` is `[h, w, C s s or more]`; its channel (s c + a) s + b goes to row a and
/// column b of the s x s block of colour c. `details` and `result` are float32.
void spread_pixels(const at::Tensor& details, const at::Tensor& pixels, const at::Tensor& result,
                   float gain = 1, float offset = 0);

}  // namespace oasis::nn
