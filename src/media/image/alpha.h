#pragma once

#include <vector>

#include "media/av_handles.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// How opaque each pixel is, 0 to 1, `[height, width]`. Empty if all are, whatever the format has
/// room for.
std::vector<float> read_alpha(const AVFrame& image);

/// Gives what cannot be seen the colours around it: files hold anything there, often black, which
/// would show at the edges once the image is enlarged.
void spread_colors(Frame& image, const std::vector<float>& alpha);

}  // namespace oasis::media
