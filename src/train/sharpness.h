#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::train {

/// How sharp `video` is relative to `truth`, both `[3, T, H, W]`: the ratio of their mean absolute
/// Laplacians. 1 is as sharp as the truth; blur lowers it, and noise or ringing raises it.
double relative_sharpness(const at::Tensor& video, const at::Tensor& truth);

/// Frames whose `detail_weights` are below this value are too flat for their scores to tell two
/// models apart.
constexpr double kFlatWeight = 0.01;

/// Returns the weight of each frame of the ground truth `truth`, `[3, T, H, W]` in [-1, 1], in an
/// averaged score. The result is float64 `[T]`, in (0, 1].
///
/// A frame has weight 1 if bicubic x4 downscaling and upscaling gives a PSNR-Y of at most 35 dB. A
/// flatter frame's weight is proportional to that round trip's squared error, because its PSNR can
/// move by many dB with a change that nobody could see. The weights do not depend on any model.
at::Tensor detail_weights(const at::Tensor& truth);

}  // namespace oasis::train
