#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::infer {

/// Colour correction: restores the source's low-frequency brightness and colour, which published
/// networks shift by a few code values, and keeps the detail of `result`. The correction is smooth
/// over about 15 source pixels.
///
/// `lq` is `[3, h, w]` in [0, 1]; `result` is `[3, H, W]` and is clamped to [0, 1] on input.
/// Returns `[3, H, W]`, clamped again if `clamps`.
at::Tensor with_source_colors(const at::Tensor& lq, const at::Tensor& result, bool clamps = false);

}  // namespace oasis::infer
