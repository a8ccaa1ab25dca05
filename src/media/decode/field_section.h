#pragma once

#include <cstdint>
#include <deque>

#include "media/decode/field_analysis.h"

namespace oasis::media {

/// Deinterlaces, or inverse-telecines, consecutive frames of one kind and size.
///
/// FFmpeg's filters make the frames, but their timestamps are derived here from those of the
/// source: `decimate` only counts frames, and `bwdif` puts a field into the middle of a gap.
class FieldSection {
 public:
  /// `kind` is `film` or a field order. `marked`: as for `field_filters`. Timestamps go in and come
  /// out in the time base of `source`.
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
    bool split;  ///< deinterlacing makes two frames of it
  };

  /// The times of the source frame with this number, which never decreases.
  Shown source_frame(std::int64_t number);
  void time_film_frame(AVFrame& frame);
  /// False if the time base has no tick left for this field.
  bool time_field(AVFrame& frame);

  FieldKind kind_;
  bool marked_;
  AVRational time_base_;
  FrameFilter filter_;
  std::deque<Shown> shown_;  ///< of source frames from number `first_` on
  std::int64_t first_ = 0;
  std::int64_t taken_ = 0;
  std::int64_t made_ = 0;
  std::int64_t last_number_ = -1;  ///< of the source frame of the latest field
  double film_start_ = 0;          ///< in ticks: where film frame 0 is on the current grid
};

}  // namespace oasis::media
