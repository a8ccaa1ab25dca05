#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "media/av_handles.h"

namespace oasis::media {

/// Maps the timestamps of an input's streams to one monotonic clock that starts at 0.
///
/// Broadcast timestamps start at an arbitrary value, wrap after 26.5 hours, and jump where
/// recordings were concatenated. Between two discontinuities all streams share one offset, which
/// keeps audio and video in sync. Each stream crosses a discontinuity at its own packet and
/// continues where its previous packet ended. The thresholds are those of the ffmpeg program.
class Timeline {
 public:
  /// `input` must outlive this.
  explicit Timeline(const AVFormatContext& input);

  /// Whether `place` must see all packets of a stream, wanted or not, to know of jumps.
  bool follows(int stream) const;

  /// Rewrites a packet's timestamps to the clock, in its stream's time base. Returns false for
  /// audio that overlaps the end of the segment before a discontinuity; the caller must drop it.
  /// Packets must be passed in file order.
  bool place(AVPacket& packet);

  /// The stored time that is 0 on the clock, in microseconds.
  std::int64_t start() const { return -shifts_.front(); }
  /// Whether the format allows the stored clock to jump.
  bool may_jump() const;
  bool has_jumped() const { return shifts_.size() > 1; }
  /// The piece between two jumps that a stream's last packet belongs to.
  std::size_t piece(int stream) const { return tracks_[static_cast<std::size_t>(stream)].piece; }
  /// Where the latest packet of the followed streams ends on the clock, in microseconds.
  std::int64_t reached() const { return reached_; }

 private:
  /// Where a stream is; times are decoding times on the clock in microseconds.
  struct Track {
    std::size_t piece = 0;
    std::int64_t last = AV_NOPTS_VALUE;
    std::int64_t next = AV_NOPTS_VALUE;  ///< where the last packet ended
    std::int64_t covered_until = INT64_MIN;
  };

  bool goes_on(const Track& track, std::int64_t time) const;
  /// The piece between two jumps that a packet belongs to; times as stored.
  std::size_t piece_of(const Track& track, std::int64_t dts, std::int64_t pts);
  /// The piece that puts a time nearest to what the clock has reached.
  std::size_t nearest_piece(std::int64_t time) const;

  const AVFormatContext& input_;
  bool sequential_ = false;           ///< no index orders the packets
  std::vector<std::int64_t> shifts_;  ///< of the pieces, in microseconds: clock minus stored time
  std::vector<Track> tracks_;         ///< by stream
  std::int64_t reached_ = 0;
};

}  // namespace oasis::media
