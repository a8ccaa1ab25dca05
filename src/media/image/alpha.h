#pragma once

#include <string>
#include <vector>

#include "media/av_handles.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// The alpha plane, `[height, width]` in [0, 1]. Empty if the image is fully opaque, even if its
/// format has an alpha channel.
std::vector<float> read_alpha(const AVFrame& image);

/// Whether any frame of a video is partly transparent. Only a video with an alpha channel or a
/// palette is decoded. Throws `Error` (`unreadable_input`) if it cannot be opened.
bool has_transparent_frame(const std::string& path);

/// Fills transparent pixels with the surrounding colours. Files store arbitrary values there, often
/// black, which would bleed into visible edges during upscaling.
void spread_colors(Frame& image, const std::vector<float>& alpha);

}  // namespace oasis::media
