#include "train/run/run_health.h"

#include <algorithm>
#include <cmath>
#include <vector>

namespace oasis::train {

void RunHealth::add(std::int64_t step, bool finite, std::optional<double> gain) {
  skipped_ = finite ? 0 : skipped_ + 1;
  if (finite) last_finite_ = step;
  if (finite && gain) judge(*gain);
  healthy_steps_ = finite && !astray_ ? healthy_steps_ + 1 : 0;
  if (healthy_steps_ >= proof_steps_) proved_until_ = step - proof_steps_;
}

void RunHealth::judge(double gain) {
  constexpr auto steps = static_cast<std::size_t>(kWindow);
  constexpr double most_lost = 10;
  gains_.push_back(std::isnan(gain) ? -std::numeric_limits<double>::infinity() : gain);
  if (gains_.size() > steps) gains_.pop_front();
  if (gains_.size() < steps) return;
  std::vector<double> sorted(gains_.begin(), gains_.end());
  std::nth_element(sorted.begin(), sorted.begin() + steps / 2, sorted.end());
  const double median = sorted[steps / 2];
  best_gain_ = std::max(best_gain_, median);
  astray_ = median < best_gain_ - most_lost;
}

}  // namespace oasis::train
