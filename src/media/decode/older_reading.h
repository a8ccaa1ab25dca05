#pragma once

#include <filesystem>
#include <string>

#include "oasis/media/video_reader.h"

namespace oasis::media {

/// Changes `options` to decode as releases up to 2a1c1b8 did, so that their jobs can be resumed: at
/// the size of the first frame, and with one filter chain for the whole video. `filters` is the
/// `VideoInfo::filters` that the old release recorded.
void read_as_before(const std::string& filters, ReaderOptions& options);

/// Whether releases up to 0.9.0 also returned the frames that the file's edit list cuts off, as
/// they did for AV1 before FFmpeg 7.1. It reads only the header.
bool had_cut_frames(const std::filesystem::path& path);

/// The two parts of `ReaderOptions::filter` after `read_as_before`.
struct FilterParts {
  std::string stored;   ///< the old release's deinterlacing filters, applied before any rotation
  std::string upright;  ///< the user's own filters
};

FilterParts filter_parts(const std::string& filter);

}  // namespace oasis::media
