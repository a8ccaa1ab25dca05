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
  /// `input` must outlive this object.
  explicit Timeline(const AVFormatContext& input);

  /// Whether `place` needs all packets of a stream, even a discarded one, to detect
  /// discontinuities.
  bool follows(int stream) const;

  /// Rewrites a packet's timestamps to the clock, in its stream's time base. Returns false for
  /// audio that overlaps the end of the segment before a discontinuity; the caller must drop it.
  /// Packets must be passed in file order.
  bool place(AVPacket& packet);

  /// The stored timestamp that maps to 0 on the clock, in microseconds.
  std::int64_t start() const { return -shifts_.front(); }
  /// Whether the container format allows timestamp discontinuities.
  bool may_jump() const;
  bool has_jumped() const { return shifts_.size() > 1; }
  /// The index of the segment between discontinuities that holds the stream's latest packet.
  std::size_t piece(int stream) const { return tracks_[static_cast<std::size_t>(stream)].piece; }
  /// The latest end time on the clock among the streams for which `follows` is true, in
  /// microseconds.
  std::int64_t reached() const { return reached_; }

 private:
  /// The position of one stream. Times are DTS on the clock, in microseconds.
  struct Track {
    std::size_t piece = 0;
    std::int64_t last = AV_NOPTS_VALUE;
    std::int64_t next = AV_NOPTS_VALUE;  ///< the end time of the latest packet
    std::int64_t covered_until = INT64_MIN;
  };

  bool goes_on(const Track& track, std::int64_t time) const;
  /// Returns the segment that a packet belongs to, and starts a new one if none fits. `dts` and
  /// `pts` are the stored timestamps in microseconds.
  std::size_t piece_of(const Track& track, std::int64_t dts, std::int64_t pts);
  /// Returns the recent segment whose offset maps the stored `time` closest to `reached_`.
  std::size_t nearest_piece(std::int64_t time) const;

  const AVFormatContext* input_;
  bool sequential_ = false;  ///< whether an audio or video stream has no index
  /// Each segment's offset in microseconds: clock time minus stored time.
  std::vector<std::int64_t> shifts_;
  std::vector<Track> tracks_;  ///< indexed by stream
  std::int64_t reached_ = 0;
};

}  // namespace oasis::media
