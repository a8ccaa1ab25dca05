#include "train/run/start_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "train/run/validation_history.h"

namespace oasis::train {

std::optional<StartComparison> compare_with_start(std::map<std::string, Curve> curves,
                                                  BestMetric metric, std::int64_t last_step) {
  const bool higher_is_better = metric == BestMetric::psnr || metric == BestMetric::ssim;
  const std::string name = "validation/" +
                           best_metric_names()[static_cast<std::size_t>(metric)].first +
                           (higher_is_better ? "_y" : "");
  const Curve& scores = curves[name];
  if (scores.empty() || scores.front().first != 0 || scores.back().first != last_step) return {};
  if (comparable_since(curves) > 0) return {};

  const auto merit = [higher_is_better](const Curve::value_type& point) {
    if (std::isnan(point.second)) return -std::numeric_limits<double>::infinity();
    return higher_is_better ? point.second : -point.second;
  };
  const auto &start = scores.front(), &last = scores.back();
  const auto& best = *std::ranges::max_element(scores, {}, merit);
  const std::string change = fmt::format("{} went from {:.4f} to {:.4f} ({:+.4f})", name,
                                         start.second, last.second, last.second - start.second);
  if (merit(last) > merit(start)) {
    return StartComparison{"model", "the trained model beats its start model: " + change};
  }
  const std::string loss = "the trained model does not beat its start model: " + change;
  if (best.first > 0) {
    return StartComparison{"best", fmt::format("{}. Use best/, which had {:.4f} at step {}", loss,
                                               best.second, best.first)};
  }
  return StartComparison{"", loss +
                                 ". Keep the start model, or train again with more clips or a "
                                 "lower optimizer.lr"};
}

}  // namespace oasis::train
