#include "core/recent_speed.h"

#include <algorithm>
#include <cstddef>

namespace oasis {

void RecentSpeed::tick(double seconds, double done) {
  constexpr double kLongestTick = 1, kChunks = 4;
  now_ += std::min(seconds, kLongestTick);
  if (done == samples_.back().done) return;
  samples_.push_back({now_, done});
  double window = std::clamp(now_ / 10, 15.0, 600.0);
  for (std::size_t i = 1; i < samples_.size(); ++i) {
    window = std::max(window, kChunks * (samples_[i].time - samples_[i - 1].time));
  }
  while (now_ - samples_[1].time >= window) samples_.pop_front();
}

double RecentSpeed::rate(double done) const {
  const Sample& first = samples_.front();
  return now_ > first.time ? (done - first.done) / (now_ - first.time) : 0;
}

}  // namespace oasis
