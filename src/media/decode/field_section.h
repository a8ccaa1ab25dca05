#pragma once

#include <cstdint>
#include <deque>

#include "media/decode/field_analysis.h"

namespace oasis::media {

/// Deinterlaces, or inverse-telecines, consecutive frames of one kind and size.
///
/// FFmpeg's filters produce the frames, but this class derives their timestamps from the source's,
/// because `decimate` only counts frames and `bwdif` puts a field into the middle of a gap.
class FieldSection {
 public:
  /// `kind` is `film` or a field order, and `marked` is as in `field_filters`. Input and output
  /// timestamps are in the time base of `source`.
  FieldSection(FieldKind kind, bool marked, const FrameFilter::Source& source,
               const AVFrame& first);

  FieldKind kind() const { return kind_; }

  /// Takes a frame that is shown for `duration` ticks, or null after the last one, and appends the
  /// finished frames to `out`.
  void push(AVFrame* frame, std::int64_t duration, std::deque<FrameHandle>& out);

 private:
  struct Shown {
    std::int64_t pts;
    std::int64_t duration;
    bool split;  ///< whether deinterlacing splits this frame into two
  };

  /// Returns the timing of source frame `number`. `number` must not decrease between calls.
  Shown source_frame(std::int64_t number);
  void time_film_frame(AVFrame& frame);
  /// Sets the timestamp and duration of a deinterlaced field. Returns false for a second field that
  /// has no tick of its own and must be dropped.
  bool time_field(AVFrame& frame);

  FieldKind kind_;
  bool marked_;
  AVRational time_base_;
  FrameFilter filter_;
  std::deque<Shown> shown_;  ///< the timing of the source frames, starting at frame `first_`
  std::int64_t first_ = 0;
  std::int64_t taken_ = 0;
  std::int64_t made_ = 0;
  std::int64_t last_number_ = -1;  ///< the source frame number of the latest field
  /// The timestamp, in ticks, of film frame 0 on the current evenly spaced grid.
  double film_start_ = 0;
};

}  // namespace oasis::media
