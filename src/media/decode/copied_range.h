#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include "oasis/media/frame_range.h"

namespace oasis::media {

/// Surveys a file for both ends of an excerpt. Called before the readers are opened, it lets all of
/// them share one pass over the file.
void survey_excerpt(const std::filesystem::path& input, const ReaderOptions& reading,
                    const FrameRange& range);

/// Returns the time span of audio, subtitles and chapters to copy for a range, or nullopt for the
/// whole video. This is `frames.pts_range()`, except that the end of a range of frame numbers is
/// read from the file, since a header may hide a variable frame rate. `reopen` returns another
/// reader like that of `frames`.
std::optional<PtsRange> copied_range(const std::filesystem::path& input, const FrameRange& range,
                                     const RangedReader& frames,
                                     const std::function<std::unique_ptr<VideoReader>()>& reopen);

}  // namespace oasis::media
