#include "media/encode/constant_rate.h"

#include <algorithm>
#include <cmath>

namespace oasis::media {
namespace {

/// The timing error, in frames, that is tolerated before a frame is repeated or dropped. It exceeds
/// 0.5 so that timestamp jitter does not cause alternating repeats and drops.
constexpr double kAllowedDrift = 0.75;

}  // namespace

ConstantRate::ConstantRate(const VideoInfo& input, bool whole)
    : rate_(input.nominal_frame_rate.num > 0 ? input.nominal_frame_rate : input.frame_rate),
      frames_per_tick_(input.time_base.value() * rate_.value()),
      lead_in_(whole ? input.start_pts : 0) {}

ConstantRate::Step ConstantRate::add(const Frame& frame) {
  if (!zero_pts_) zero_pts_ = frame.pts - std::max<std::int64_t>(0, std::min(lead_in_, frame.pts));
  const double place = static_cast<double>(frame.pts - *zero_pts_) * frames_per_tick_;
  end_ = place + static_cast<double>(frame.duration) * frames_per_tick_;
  const std::int64_t repeats = fill_until(place);
  const bool is_shown = static_cast<double>(frames_) <= place + kAllowedDrift;
  if (is_shown) ++frames_;
  return {repeats, is_shown};
}

std::int64_t ConstantRate::fill_until(double place) {
  if (place <= static_cast<double>(frames_) + kAllowedDrift) return 0;
  const std::int64_t missing = std::llround(place) - frames_;
  frames_ += missing;
  return missing;
}

}  // namespace oasis::media
