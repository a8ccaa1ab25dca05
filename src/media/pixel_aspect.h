#pragma once

#include "oasis/media/video_info.h"

namespace oasis::media {

/// The pixel aspect with which an image of another size has the input's shape on a screen: the
/// input's own, or square, where that is right to a pixel.
Rational pixel_aspect(const VideoInfo& input, int width, int height);

}  // namespace oasis::media
