#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::train {

/// How sharp `video` is relative to `truth`, both `[3, T, H, W]`: the ratio of their mean absolute
/// Laplacians. 1 is as sharp as the truth; blur lowers it, and noise or ringing raises it.
double relative_sharpness(const at::Tensor& video, const at::Tensor& truth);

}  // namespace oasis::train
