#pragma once

#include <string>

#include "media/image/alpha.h"

namespace oasis::media {

/// Returns the alpha planes of the middle and last frames of a video file, as they are stored. It
/// opens the file again, and seeks where that is possible. `info` describes the unfiltered video.
ClipAlpha::Planes read_later_alpha(const std::string& path, const VideoInfo& info, int threads);

/// Whether any frame of a video file has a visible pixel; see `scan_for_visible_pixel`.
bool has_visible_pixel(const std::string& path, const VideoInfo& info, int threads);

}  // namespace oasis::media
