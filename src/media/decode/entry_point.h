#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "media/decode/packet_reader.h"
#include "media/decode/random_access.h"
#include "oasis/media/frame_range.h"

namespace oasis::media {

/// A frame from which decoding gives the same frames as decoding from the start.
struct EntryPoint {
  KeyFrame key;
  std::int64_t packet = 0;  ///< its index among the video's packets
  double passed = 0;        ///< the latest end of any stream's packets up to this one, in seconds
  AVIndexEntry indexed{};   ///< its entry in the demuxer's index
};

struct EntryPoints {
  /// In ascending order. Their numbers include leading frames that a decoder may drop.
  std::vector<EntryPoint> points;
  std::vector<std::int64_t> first_times;  ///< the timestamps of the first frames, in display order

  /// Returns the last point that is not after the start of `range`, with its true number. `info` is
  /// that of a reader without filters.
  std::optional<EntryPoint> before(const FrameRange& range, const VideoInfo& info) const;
};

/// Whether a file is MP4, MOV, Matroska or WebM, and has video.
bool has_entry_points(const AVFormatContext& file);

/// Counts the packets of a newly opened file up to the start of `range`, or up to the first one
/// that makes the count uncertain. `take` gets each packet that is read. Throws `oasis::Error` if
/// the program is interrupted.
EntryPoints find_entry_points(PacketReader& reader, const FrameRange& range,
                              const std::function<void(const AVPacket&)>& take);

/// Opens a file, seeks to an entry point and reads its packet into `packet`. Returns nullopt if the
/// seek misses it, or if it does not decode by itself.
std::optional<PacketReader> open_at(const std::string& path, const EntryPoint& entry,
                                    AVPacket& packet);

}  // namespace oasis::media
