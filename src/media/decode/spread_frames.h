#pragma once

#include <filesystem>
#include <vector>

#include "oasis/media/frame.h"
#include "oasis/media/video_reader.h"

namespace oasis::media {

/// Clips of `length` frames from places spread evenly over a video or a folder of images. They
/// begin at key frames near them, which are found without decoding what lies between. At most
/// `positions`, fewer where the video is short; none of what cannot be sought, such as a pipe. HDR
/// is taken as it is, and nothing is logged.
std::vector<std::vector<Frame>> spread_clips(const std::filesystem::path& path, int positions,
                                             int length, ReaderOptions options = {});

/// The first frame of each.
std::vector<Frame> spread_frames(const std::filesystem::path& path, int positions,
                                 const ReaderOptions& options = {});

}  // namespace oasis::media
