#pragma once

#include <cstdint>

#include "oasis/media/frame_range.h"

// Reaching a late frame quickly. Damage in the skipped frames may go unnoticed.
namespace oasis::media {

/// Estimates the number of a range's first frame from the average frame rate.
std::int64_t estimate_first_frame(const VideoInfo& info, const FrameRange& range);

/// Moves a newly opened reader as close to the start of `range` as is possible without decoding,
/// and without changing any later frame. Returns the number of frames skipped.
std::int64_t seek_towards(VideoReader& reader, const FrameRange& range);

/// Skips the first `count` frames of a newly opened reader, or all if it has fewer, and shows
/// progress. Returns the times of the last one. Throws `oasis::Error` if the program is
/// interrupted.
Frame skip_frames(VideoReader& reader, std::int64_t count);

}  // namespace oasis::media
