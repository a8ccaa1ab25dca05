#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::train {

/// How sharp `video` is relative to `truth`, both `[3, T, H, W]`: the ratio of their mean absolute
/// Laplacians. 1 is as sharp as the truth; blur lowers it, and noise or ringing raises it.
double relative_sharpness(const at::Tensor& video, const at::Tensor& truth);

/// Below this detail weight, frames are too flat to tell two models apart.
constexpr double kFlatWeight = 0.01;

/// Returns how much each frame of a ground truth `[3, T, H, W]` in [-1, 1] counts in a score:
/// `[T]`, float64, above 0 and at most 1.
///
/// A frame counts fully if bicubic x4 down- and upscaling leaves a PSNR-Y of at most 35 dB. Above
/// that, its weight is proportional to the squared error, because a flat frame's PSNR moves by many
/// dB with a change that nobody could see. The weights do not depend on any model.
at::Tensor detail_weights(const at::Tensor& truth);

}  // namespace oasis::train
