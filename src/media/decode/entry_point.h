#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "oasis/media/frame_range.h"

namespace oasis::media {

/// A frame from which decoding gives the same frames as decoding from the start.
struct EntryPoint {
  std::int64_t packet = 0;  ///< its index among the stream's packets
  std::int64_t frame = 0;   ///< its index in display order
  std::int64_t pts = 0;
};

/// Finds the last entry point that is not after the start of `range`, in an MP4, MOV, Matroska or
/// WebM file. It counts packets, and stops at the first one that makes the count uncertain. `info`
/// is that of a reader without filters. Throws `oasis::Error` if the program is interrupted.
std::optional<EntryPoint> find_entry_point(const std::string& path, const VideoInfo& info,
                                           const FrameRange& range);

}  // namespace oasis::media
