#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "media/av_handles.h"
#include "media/decode/aac_clock.h"
#include "media/decode/timeline.h"

namespace oasis::media {

/// Demuxes a media file. Packets are returned in file order, with their timestamps mapped to one
/// continuous `Timeline`.
class PacketReader {
 public:
  /// Throws `Error` (`unreadable_input`).
  explicit PacketReader(const std::string& path);

  AVFormatContext& file() const { return *input_; }
  const Timeline& timeline() const { return timeline_; }

  /// Discards the packets of this stream, which need not have started yet.
  void leave_out(int stream);

  /// Reads the next packet of a stream that is not discarded. Returns 0, or the negative error code
  /// of `av_read_frame`.
  int read(AVPacket& packet);

  /// Reads to the end of the file, skipping what cannot be read.
  void for_each_packet(const std::function<void(const AVPacket&)>& take);

  /// Whether the input ends in the middle of a packet; call it after `read` has reached the end.
  /// Most demuxers report truncation as a regular end, and a pipe has no length to compare with.
  bool is_truncated() const;

  /// Seeks to the keyframe before a time on the clock, or to the byte `position` if that is given
  /// and the clock may jump. Returns false on failure. A faulty index can make it land anywhere.
  bool seek(double seconds, std::int64_t position);

 private:
  struct LastPacket {
    std::int64_t position = -1;  ///< in bytes; below 0: unknown
    int size = 0;
    bool is_short = false;
  };

  InputHandle input_;
  Timeline timeline_;
  LastPacket last_;  ///< the latest packet read from any stream
  std::set<int> left_out_;
  std::map<int, AacClock> aac_clocks_;  ///< keyed by stream index
};

}  // namespace oasis::media
