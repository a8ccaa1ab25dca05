#include "train/run/advice.h"

#include <algorithm>

#include "train/sharpness.h"

namespace oasis::train {
namespace {

constexpr double kToleratedDecibels = 2;

/// Whether the name `metric` contains `kind`, ignoring any test set before a slash. For example,
/// "psnr" and "UDM10/psnr_rgb" are both of the kind "psnr".
bool measures(const std::string& metric, const char* kind) {
  return metric.find(kind, metric.find('/') + 1) != std::string::npos;
}

Verdict verdict_of(double start, double best, double last, double margin) {
  if (std::max(start, best) - last <= margin) {
    return last > start ? Verdict::better : Verdict::inconclusive;
  }
  return best > start ? Verdict::best_is_better : Verdict::not_better;
}

}  // namespace

double tie_margin(const std::string& metric) {
  return measures(metric, "psnr") ? 0.1 : measures(metric, "ssim") ? 0.002 : 0.005;
}

Advice advise(const RunScores& scores, bool has_perceptual_loss) {
  Advice advice;
  if (!scores.last) return advice;
  ModelScore chosen = *scores.last;
  const std::string metric = chosen.metric;
  const auto is_comparable = [&](const std::optional<ModelScore>& score) {
    return score && score->merits.contains(metric) && score->is_comparable(*scores.last, metric);
  };
  if (chosen.weight < kFlatWeight) {
    advice.obstacle = "the validation clips are flat; choose clips with detail";
    return advice;
  }
  const bool is_plain_psnr = scores.is_default_metric ? measures(metric, "psnr") : metric == "psnr";
  const double margin =
      is_plain_psnr && has_perceptual_loss ? kToleratedDecibels : tie_margin(metric);
  const double best = is_comparable(scores.best) ? scores.best->merit(metric) : -HUGE_VAL;
  if (is_comparable(scores.start) && std::isnan(scores.start->weight)) {
    advice.obstacle = "an earlier version scored step 0, and not as oasis-infer runs that model";
  } else if (is_comparable(scores.start)) {
    advice.verdict = verdict_of(scores.start->merit(metric), best, chosen.merit(metric), margin);
  } else if (scores.start &&
             (scores.start->merits.contains(metric) || scores.start->metric != metric)) {
    advice.obstacle = "the metric or its clips have changed since step 0 was scored";
  }
  const Verdict without_start = verdict_of(-HUGE_VAL, best, chosen.merit(metric), margin);
  if (advice.verdict.value_or(without_start) == Verdict::best_is_better) {
    advice.folder = "best";
    chosen = *scores.best;
  } else if (advice.verdict == Verdict::not_better) {
    advice.folder = "";
    chosen = *scores.start;
  }
  advice.below_bicubic = chosen.gain_db < -kToleratedDecibels;
  const bool seeks_fidelity = metric == "psnr" || metric == "ssim";
  advice.as_default = !advice.folder.empty() && !(advice.below_bicubic && seeks_fidelity);
  return advice;
}

}  // namespace oasis::train
