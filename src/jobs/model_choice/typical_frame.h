#pragma once

#include <filesystem>

#include "oasis/media/frame.h"
#include "oasis/media/video_reader.h"

namespace oasis::jobs {

/// The frame whose noise is the median of several that are spread over a video: videos begin black,
/// with a title, or with another video's logo. `first`, the video's first frame, where no other can
/// be had without reading everything.
media::Frame typical_frame(const std::filesystem::path& video, const media::Frame& first,
                           const media::ReaderOptions& reading = {});

}  // namespace oasis::jobs
