#include "cli/train/closing_advice.h"

#include <fmt/format.h>

#include "core/files/home_path.h"
#include "oasis/core/log.h"
#include "train/end_run.h"
#include "train/kinds/run_kind.h"
#include "train/run/finished_run.h"
#include "train/run/own_start.h"
#include "train/run/run_results.h"

namespace oasis::cli {
namespace {

void suggest_inference(const train::TrainConfig& config, const train::Advice& advice,
                       const std::string& model) {
  if (advice.below_bicubic) {
    log::warn("{} is over 2 dB below bicubic on the validation clips: look at {} before using it",
              model, as_typed(config.output / "pictures"));
  }
  if (advice.as_default) config.kind->explain_use(config, model);
}

std::string how_to_extend(const train::TrainConfig& config) {
  return fmt::format(
      "pass --resume auto and a higher train.steps, or --set start={} and another --out",
      as_typed(config.output));
}

}  // namespace

void give_advice(const train::TrainConfig& config, const train::RunScores& scores,
                 const train::RunResult& result) {
  const train::Advice advice = advice_for(config, scores);
  if (!advice.obstacle.empty()) {
    log::warn("the result is not compared with its start model: {}", advice.obstacle);
  }
  const std::string recommended =
      as_typed(advice.folder.empty() ? train::stated_start(config) : config.output / advice.folder);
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
  suggest_inference(config, advice, recommended);
}

std::string how_to_continue(const train::TrainConfig& config) {
  const bool is_finished = train::step_of_model(config.output / "model") >= config.steps;
  return is_finished ? "it has finished, so " + how_to_extend(config) : "resume with --resume auto";
}

void report_nothing_trained(const train::TrainConfig& config, const train::StoredRun& run,
                            std::int64_t step) {
  const std::string changes = train::changes_after_the_end(config, run);
  log::write(changes.empty() ? log::Level::info : log::Level::warn,
             fmt::format("nothing was trained{}: {} is already at step {}. To train it further, {}",
                         changes.empty() ? "" : " with the changed settings (" + changes + ")",
                         (config.output / "model").string(), step, how_to_extend(config)));
}

}  // namespace oasis::cli
