#include "train/run/start_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "oasis/core/log.h"
#include "train/run/validation_history.h"

namespace oasis::train {

std::optional<StartComparison> compare_with_start(std::map<std::string, Curve> curves,
                                                  BestMetric metric, std::int64_t last_step,
                                                  const LossConfig& loss,
                                                  const AdamWOptions& optimizer) {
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
  const auto conclude = [&](const char* verdict, const char* folder, const std::string& summary) {
    return StartComparison{verdict, folder, summary, name, start.second, last.second};
  };
  if (merit(last) > merit(start)) {
    return conclude("better", "model", "the trained model beats its start model: " + change);
  }
  const std::string worse = "the trained model does not beat its start model: " + change;
  if (best.first > 0) {
    return conclude(
        "best_is_better", "best",
        fmt::format("{}. Use best/, which had {:.4f} at step {}", worse, best.second, best.first));
  }
  if (metric == BestMetric::psnr && loss.lpips && loss.lpips_weight > 0 &&
      std::isfinite(last.second)) {
    return conclude("inconclusive", "model",
                    change +
                        ", but the LPIPS loss trades PSNR for detail. Compare the two models "
                        "by eye or by LPIPS; train.best_metric=lpips does so in a new run");
  }
  return conclude(
      "not_better", "",
      fmt::format("{}. Keep the start model, or train again with more clips or a lower {}", worse,
                  describe_rates(optimizer, "optimizer.lr")));
}

std::optional<StartComparison> compare_with_start(const TrainConfig& config,
                                                  std::int64_t last_step) {
  auto curves = read_curves(config.output);
  const Curve& weights = curves[kValidationWeight];
  auto comparison =
      compare_with_start(curves, config.best.metric, last_step, config.loss, config.optimizer);
  if (!comparison) return {};
  const char* reason = nullptr;
  if (weights.empty() || weights.front().first != 0) {
    reason = "an earlier version scored step 0, and not as oasis-infer runs that model";
  } else if (weights.front().second < kFlatWeight) {
    reason = "the validation clips are flat; choose clips with detail";
  }
  if (reason == nullptr) return comparison;
  log::warn("the result is not compared with its start model: {}", reason);
  return {};
}

}  // namespace oasis::train
