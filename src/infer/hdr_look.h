#pragma once

#include <ATen/core/Tensor.h>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

/// How a model that was trained on ordinary video sees HDR, and the way back. Both go pixel by
/// pixel, map [0, 1] onto [0, 1], and undo each other.
///
/// Tone: HLG is taken as it is, for it was made to look right on ordinary screens. PQ looks flat:
/// its value x becomes 0.53 + 1.9 d / (1 + k d), where d is x - 0.44 and k is -1.31 below and 2.26
/// above. Contrast grows by up to 1.9 around 50 cd/m2, reference white (203 cd/m2) comes to 0.73,
/// and 10000 cd/m2 to 1. Its slope is 0.37 at least, which keeps a model's errors small on the way
/// back.
///
/// Saturation: in the wider primaries of HDR ordinary things look pale. What a component lacks to
/// the pixel's largest one grows by up to a half (P3: a quarter), and less the purer the colour is,
/// so that the purest stay where they are.
namespace oasis::infer {

/// signal `[3, h, w]` of PQ or HLG in [0, 1] -> `[3, h, w]` in [0, 1].
at::Tensor to_ordinary(const at::Tensor& signal, const media::ColorInfo& color);

/// The inverse.
at::Tensor from_ordinary(const at::Tensor& image, const media::ColorInfo& color);

/// The same for a frame that is looked at on the host; one that is not HDR stays as it is.
media::Frame as_ordinary(media::Frame frame, const media::ColorInfo& color);

}  // namespace oasis::infer
