#pragma once

#include <ATen/core/Tensor.h>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

/// An invertible mapping from HDR to an SDR-like signal, for models trained on SDR video. Both
/// directions are per-pixel and map [0, 1] onto [0, 1].
///
/// Tone: HLG is unchanged, since it is designed to be compatible with SDR displays. A PQ value x
/// becomes 0.53 + 1.9 d / (1 + k d), where d is x - 0.44 and k is -1.31 for negative and 2.26 for
/// positive d. This raises contrast by up to 1.9 around 50 cd/m2, and maps reference white (203
/// cd/m2) to 0.73 and 10000 cd/m2 to 1. The slope is at least 0.37, which limits how much the
/// inverse amplifies a model's errors.
///
/// Saturation: colours in wide-gamut primaries look pale to an SDR model. The distance of each
/// component from the pixel's largest one grows by up to 50% (P3: 25%). The gain falls with
/// saturation, so fully saturated colours are unchanged.
namespace oasis::infer {

/// signal `[3, h, w]` of PQ or HLG in [0, 1] -> `[3, h, w]` in [0, 1].
at::Tensor to_ordinary(const at::Tensor& signal, const media::ColorInfo& color);

/// The inverse of `to_ordinary`.
at::Tensor from_ordinary(const at::Tensor& image, const media::ColorInfo& color);

/// `to_ordinary` for a frame in host memory. SDR frames are returned unchanged.
media::Frame as_ordinary(media::Frame frame, const media::ColorInfo& color);

}  // namespace oasis::infer
