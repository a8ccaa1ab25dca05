#include "train/explain_result.h"

#include <fmt/format.h>

#include <cmath>

#include "core/files/home_path.h"
#include "oasis/core/log.h"
#include "train/end_run.h"
#include "train/run/own_start.h"

namespace oasis::train {
namespace {

void explain_verdict(const TrainConfig& config, const StartComparison& comparison,
                     const RunScores& scores) {
  const std::string change =
      fmt::format("{} went from {:.4f} to {:.4f} ({:+.4f})", comparison.metric, comparison.start,
                  comparison.last, comparison.last - comparison.start);
  switch (comparison.verdict) {
    case Verdict::better:
      return log::info("the trained model beats its start model: {}", change);
    case Verdict::inconclusive:
      if (const double margin = tie_margin(scores.last->metric);
          std::abs(comparison.last - comparison.start) <= margin) {
        return log::info("the trained model ties with its start model: {}, within the margin of {}",
                         change, margin);
      }
      return log::warn(
          "{}, but a perceptual loss trades PSNR for detail. Compare the two models by eye or by "
          "LPIPS; train.best_metric={}lpips does so in a new run",
          change, scores.last->metric.substr(0, scores.last->metric.find('/') + 1));
    case Verdict::best_is_better:
      return log::warn(
          "the final model is not the best: {}. Use best/, which had {:.4f} at step {}; to start "
          "the next stage from it, pass --set start={}",
          change, scores.best->value(scores.last->metric), scores.best->step,
          as_typed(config.output / "best"));
    case Verdict::not_better:
      return log::warn(
          "the trained model does not beat its start model: {}. {} train again with more clips or "
          "a lower {}",
          change,
          comparison.failed ? "That model is untrained, so training failed:"
                            : "Keep the start model, or",
          describe_rates(config.optimizer));
  }
}

}  // namespace

std::string explain_result(const TrainConfig& config, const RunScores& scores,
                           const RunResult& result) {
  const Advice advice = advice_for(config, scores);
  if (!advice.obstacle.empty()) {
    log::warn("the result is not compared with its start model: {}", advice.obstacle);
  }
  const std::string recommended =
      as_typed(advice.folder.empty() ? stated_start(config) : config.output / advice.folder);
  if (scores.last && scores.last->merits.empty()) {
    log::warn(
        "the final model has no score in {}{}. To score it, fix what the warnings above name, and "
        "repeat the command with --resume auto",
        scores.last->metric,
        advice.folder == "model" ? "" : fmt::format(", so use {}, which has one", recommended));
  } else if (result.comparison) {
    explain_verdict(config, *result.comparison, scores);
  } else if (advice.folder == "best") {
    log::warn("the final model is not the best: use {}, from step {}", recommended,
              scores.best->step);
  }
  for (const std::string& line : scores.against_bicubic) log::info("{}", line);
  if (advice.below_bicubic) {
    log::warn("{} is over 2 dB below bicubic on the validation clips: look at {} before using it",
              recommended, as_typed(config.output / "pictures"));
  }
  return recommended;
}

}  // namespace oasis::train
