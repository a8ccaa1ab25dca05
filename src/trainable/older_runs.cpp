#include "trainable/older_runs.h"

#include <cmath>
#include <limits>

#include "trainable/stored_run.h"

namespace oasis::train {

std::int64_t legacy_ended_step(const std::filesystem::path& output) {
  // Old releases wrote report.html only when a run ended, so its date is that of the last end.
  const auto page = output / "report.html", best = output / "best/model.yaml";
  if (!exists(page)) return 0;
  const bool ended_after_best = exists(best) && last_write_time(page) >= last_write_time(best);
  return ended_after_best ? std::numeric_limits<std::int64_t>::max() : 1;
}

std::optional<ModelScore> derive_validation(TrainingState& state, const LoggedCurves& curves,
                                            std::optional<std::int64_t> best_step) {
  std::map<std::int64_t, std::map<std::string, double>> rows;
  for (const auto& [name, curve] : curves) {
    if (!name.starts_with("validation/")) continue;
    for (const auto& [step, value] : curve) rows[step][name] = value;
  }
  const std::string metric = selection_metric(state);
  const bool is_distance = metric != "psnr" && metric != "ssim";
  const std::string key = "validation/" + state.best_metric + (is_distance ? "" : "_y");
  ValidationRecord& record = state.validation.emplace();
  std::optional<ModelScore> best;
  for (const auto& [step, row] : rows) {
    const double value = row.contains(key) ? row.at(key) : NAN;
    ModelScore score = make_score(step, metric, is_distance ? -value : value, row);
    if (!row.contains(key)) score.merits.erase(metric);
    if (step <= state.step) record.add(score);
    if (step == best_step && row.contains(key)) best = score;
  }
  // Reset the best PSNR gain over bicubic: releases up to 0.6.0 weighted flat crops differently, so
  // their value is not comparable.
  state.best_gain = TrainingState().best_gain;
  if (best || state.best_score == TrainingState().best_score) return best;
  return ModelScore{.step = best_step.value_or(state.step),
                    .metric = metric,
                    .merits = {{metric, state.best_score}},
                    .set = record.latest.value_or(ModelScore()).set};
}

}  // namespace oasis::train
