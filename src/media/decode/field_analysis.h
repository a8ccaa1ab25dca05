#pragma once

#include <deque>

#include "media/decode/frame_filter.h"

namespace oasis::media {

/// The temporal relation between the two fields (odd and even rows) of a video's frames.
enum class FieldKind {
  still,         ///< no motion, so undetermined
  whole,         ///< progressive, regardless of the flags
  top_first,     ///< interlaced, top field first
  bottom_first,  ///< interlaced, bottom field first
  film,          ///< 24 fps film telecined to 60 fields per second (3:2 pulldown)
};

/// A decoded frame with its classification by FFmpeg's `idet` filter.
struct AnalysedFrame {
  FrameHandle frame;
  FieldKind fields = FieldKind::still;  ///< never `film`, which takes several frames to detect
  /// 't' or 'b' if the top or bottom field repeats that of the frame before, else 'n'.
  char repeated = 'n';

  bool combed() const {
    return fields == FieldKind::top_first || fields == FieldKind::bottom_first;
  }
};

/// Classifies a sequence of frames with FFmpeg's `idet` filter, without modifying them.
class FieldAnalysis {
 public:
  /// A field counts as repeated if its difference from the previous frame is `repeat_ratio` times
  /// smaller than that of the other field.
  FieldAnalysis(const FrameFilter::Source& source, double repeat_ratio);

  /// Takes a frame, or null after the last one, and appends the analysed frames to `out`. The
  /// output lags the input by one frame.
  void push(FrameHandle frame, std::deque<AnalysedFrame>& out);

 private:
  FrameFilter idet_;
  std::deque<FrameHandle> waiting_;
};

/// Whether a frame interval of `seconds` matches the 30 fps of 3:2 pulldown.
inline bool is_pulldown_step(double seconds) { return seconds > 0.0319 && seconds < 0.0349; }

}  // namespace oasis::media
