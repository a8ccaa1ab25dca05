#pragma once

#include <filesystem>
#include <vector>

#include "oasis/media/frame.h"
#include "oasis/media/video_reader.h"

namespace oasis::media {

/// Samples up to `positions` clips of `length` frames, evenly spaced over a video or an image
/// sequence. Each starts at a nearby key frame, reached by seeking. A short video yields fewer
/// clips, and an unseekable input such as a pipe none. HDR is not converted, and nothing is logged.
std::vector<std::vector<Frame>> spread_clips(const std::filesystem::path& path, int positions,
                                             int length, ReaderOptions options = {});

/// Samples single frames in the same way as `spread_clips`.
std::vector<Frame> spread_frames(const std::filesystem::path& path, int positions,
                                 const ReaderOptions& options = {});

}  // namespace oasis::media
