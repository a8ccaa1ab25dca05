#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>

#include "media/native_frames.h"
#include "oasis/media/frame_range.h"

namespace oasis::media {

/// As a writer's `PtsRange::end`, makes the copied streams end with the last frame that it writes.
inline constexpr std::int64_t kUntilLastFrame = std::numeric_limits<std::int64_t>::max();

/// Surveys a file for the start of an excerpt. Called before the readers are opened, it lets all of
/// them share one pass over the file.
void survey_excerpt(const std::filesystem::path& input, const ReaderOptions& reading,
                    const FrameRange& range);

/// Returns the time span of audio, subtitles and chapters to copy for a range, or nullopt for the
/// whole video. This is `frames.pts_range()`, except that a range of frame numbers ends at
/// `kUntilLastFrame`, since only decoding shows which frames exist.
std::optional<PtsRange> copied_range(const std::filesystem::path& input, const FrameRange& range,
                                     const RangedReader& frames);

/// Wraps the `count` frames of an excerpt of `reader`, so that the last one lasts until the next
/// frame begins, as a slide does in the whole video. Most containers do not store that duration.
NativeSource hold_last_frame(NativeSource frames, VideoReader& reader, std::int64_t count);

}  // namespace oasis::media
