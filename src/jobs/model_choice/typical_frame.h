#pragma once

#include <filesystem>

#include "oasis/media/frame.h"
#include "oasis/media/video_reader.h"

namespace oasis::jobs {

/// Samples frames across a video and returns the one with the median noise level. The first frame
/// is often black, a title or a logo, so `first` is returned only if the input is not seekable.
media::Frame typical_frame(const std::filesystem::path& video, const media::Frame& first,
                           const media::ReaderOptions& reading = {});

}  // namespace oasis::jobs
