#pragma once

#include <cstdint>
#include <optional>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// Converts timestamped frames to a constant frame rate, for formats that store no timestamps.
/// Frames are repeated or dropped only if they would otherwise be almost a frame early or late.
class ConstantRate {
 public:
  /// With `whole`, time counts from the start of the input, where its audio may begin before the
  /// video. Otherwise it counts from the first frame, as for a range.
  ConstantRate(const VideoInfo& input, bool whole);

  /// What to write for an input frame: first `repeats` more copies of the previous frame, then the
  /// frame itself if `is_shown`. The first frame has no predecessor, and is repeated itself.
  struct Step {
    std::int64_t repeats = 0;
    bool is_shown = true;
  };

  Step add(const Frame& frame);

  /// Returns how many times to repeat the last frame to fill its duration.
  std::int64_t finish() { return fill_until(end_); }

  Rational rate() const { return rate_; }

  /// The number of output frames so far, including repeats.
  std::int64_t frames() const { return frames_; }

 private:
  std::int64_t fill_until(double place);

  Rational rate_;
  double frames_per_tick_;
  std::int64_t lead_in_;  ///< ticks before the first frame
  std::optional<std::int64_t> zero_pts_;
  std::int64_t frames_ = 0;
  double end_ = 0;  ///< the end time of the latest frame, in output frames
};

}  // namespace oasis::media
