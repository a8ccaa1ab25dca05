#include "train/end_run.h"

#include "model/family.h"
#include "train/run/own_start.h"
#include "train/run/training_log.h"
#include "trainable/run_origin.h"

namespace oasis::train {

std::optional<RunResult> end_run(const RunSession& session, const Trainer& trainer,
                                 const TrainingResult& result) {
  if (!session.leads()) return {};
  const TrainConfig& config = session.config;
  std::optional<RunResult> summary;
  if (result.signal == 0) {
    summary = summarise_result(config, trainer.scores(), result.step);
    update_run_record(config.output, [&summary](RunRecord& record) { record.result = summary; });
  }
  write_report_page(config.output);
  return summary;
}

Advice advice_for(const TrainConfig& config, const RunScores& scores) {
  // What a custom loss does is unknown, and most of them trade PSNR for something else.
  const bool has_perceptual_loss = (config.loss.lpips && config.loss.lpips_weight > 0) ||
                                   config.loss.dists > 0 || config.loss.adversarial > 0 ||
                                   config.supplied.losses;
  Advice advice = advise(scores, has_perceptual_loss);
  if (!config.start.empty() || !advice.folder.empty()) return advice;
  // The run keeps no start model, so only a trained folder can be named.
  RunScores without_start = scores;
  without_start.start.reset();
  const auto trained = advise(without_start, has_perceptual_loss);
  advice.folder = trained.folder;
  advice.below_bicubic = trained.below_bicubic;
  return advice;
}

RunResult summarise_result(const TrainConfig& config, const RunScores& scores, std::int64_t step) {
  const Advice advice = advice_for(config, scores);
  const bool keeps_start = advice.folder.empty();
  const auto recommended = keeps_start ? stated_start(config) : config.output / advice.folder;
  std::optional<StartComparison> comparison;
  if (advice.verdict) {
    const std::string& metric = scores.last->metric;
    const bool is_distance = metric != "psnr" && metric != "ssim";
    const bool is_of_test_set = !scores.last->set.identity.empty();
    const auto start = own_start_path(config.output);
    const bool is_configured = metric == config.best.stored_name();
    const std::string name = is_configured ? config.best.name() : metric;
    const bool has_no_folder = config.start.empty() && advice.verdict == Verdict::not_better;
    comparison = {.verdict = *advice.verdict,
                  .metric = is_of_test_set ? "evaluation/" + name
                                           : "validation/" + name + (is_distance ? "" : "_y"),
                  .start = scores.start->value(metric),
                  .last = scores.last->value(metric),
                  .recommended = has_no_folder ? "" : recommended.string(),
                  .failed = keeps_start && !model::model_at(start).card.trained};
  }
  return {step, keeps_start ? kOwnStart : advice.folder, advice.below_bicubic, comparison};
}

}  // namespace oasis::train
