#include "cli/train/closing_advice.h"

#include <fmt/format.h>

#include "core/files/home_path.h"
#include "oasis/core/log.h"
#include "train/end_run.h"
#include "train/explain_result.h"
#include "train/kinds/run_kind.h"
#include "train/run/finished_run.h"
#include "train/run/run_results.h"

namespace oasis::cli {
namespace {

std::string how_to_extend(const train::TrainConfig& config) {
  return fmt::format(
      "pass --resume auto and a higher train.steps, or --set start={} and another --out",
      as_typed(config.output));
}

}  // namespace

void give_advice(const train::TrainConfig& config, const train::RunScores& scores,
                 const train::RunResult& result) {
  const std::string recommended = explain_result(config, scores, result);
  if (advice_for(config, scores).as_default) config.kind->explain_use(config, recommended);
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
