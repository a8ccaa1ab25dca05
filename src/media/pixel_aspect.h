#pragma once

#include "oasis/media/video_info.h"

namespace oasis::media {

/// The sample aspect ratio that preserves the input's display aspect ratio at another size. It is
/// the input's own, or 1:1, where that is accurate to one pixel.
Rational pixel_aspect(const VideoInfo& input, int width, int height);

}  // namespace oasis::media
