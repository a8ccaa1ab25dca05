#pragma once

#include <filesystem>
#include <optional>

#include "oasis/media/frame_range.h"

namespace oasis::media {

/// Returns the time span of audio and subtitles to copy for a frame range, or nullopt for the whole
/// video. This is `frames.pts_range()`, except that if the frame rate may vary, the input is
/// decoded once more up to the range's last frame to get the exact end. `info` describes the reader
/// of `frames`.
std::optional<PtsRange> copied_range(const std::filesystem::path& input, ReaderOptions reading,
                                     const FrameRange& range, const RangedReader& frames,
                                     const VideoInfo& info);

}  // namespace oasis::media
