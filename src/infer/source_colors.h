#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::infer {

/// Gives larger areas of an upscaler's result the source's brightness and colour back, which
/// published networks shift by a few code values. Detail is the result's: what changes reaches over
/// some 15 pixels of the source.
///
/// lq `[3, h, w]` in [0, 1], result `[3, H, W]`, which is clamped to that as it is read ->
/// `[3, H, W]`, clamped again if `clamps`.
at::Tensor with_source_colors(const at::Tensor& lq, const at::Tensor& result, bool clamps = false);

}  // namespace oasis::infer
