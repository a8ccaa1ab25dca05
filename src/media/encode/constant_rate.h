#pragma once

#include <cstdint>
#include <optional>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// Fits frames to a constant frame rate by their timestamps, for formats that store none. Frames
/// are repeated or dropped only where they would be almost a frame off their time.
class ConstantRate {
 public:
  /// With `whole`, time counts from the start of the input, where its audio may begin before the
  /// video. Otherwise it counts from the first frame, as for a range.
  ConstantRate(const VideoInfo& input, bool whole);

  /// What to write for a frame: the one before it `repeats` more times, then itself if `is_shown`.
  /// The first frame stands in for the one before it.
  struct Step {
    std::int64_t repeats = 0;
    bool is_shown = true;
  };

  Step add(const Frame& frame);

  /// How often to repeat the last frame, so that it lasts as long as it should.
  std::int64_t finish() { return fill_until(end_); }

  Rational rate() const { return rate_; }

  /// Frames to write so far.
  std::int64_t frames() const { return frames_; }

 private:
  std::int64_t fill_until(double place);

  Rational rate_;
  double frames_per_tick_;
  std::int64_t lead_in_;  ///< ticks before the first frame
  std::optional<std::int64_t> zero_pts_;
  std::int64_t frames_ = 0;
  double end_ = 0;  ///< of the last frame, in frames of the output
};

}  // namespace oasis::media
