#include "train/run/finished_run.h"

#include <algorithm>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

bool has_no_step_left(const StoredRun& run, const TrainConfig& config) {
  return run.state && run.state->step >= config.steps;
}

bool lacks_validation(const TrainConfig& config, const TrainingState& state) {
  const auto latest = state.validation.value_or(ValidationRecord()).latest.value_or(ModelScore());
  const std::string metric = config.best.stored_name();
  return config.evaluation || (!config.data.validation.empty() &&
                               (latest.step != state.step || !latest.merits.contains(metric)));
}

}  // namespace

bool has_result(const std::filesystem::path& output, std::int64_t step) {
  if (finished_step(output) != step) return false;
  bool is_intact = false;
  failure_of([&] {
    // No hash is recorded for critic.safetensors, but opening the file detects a wrong size.
    if (exists(output / kCriticFile)) checkpoint::read_safetensors(output / kCriticFile);
    is_intact = std::ranges::all_of(model::verify_files(output / "model"), [](const auto& file) {
      return file.state == model::FileState::good || file.state == model::FileState::unlisted;
    });
  });
  if (!is_intact) log::warn("the result in {} is damaged, and is written again", output.string());
  return is_intact;
}

void keep_finished_settings(TrainConfig& config, const StoredRun& run) {
  if (!has_no_step_left(run, config)) return;
  if (run.state->config == config.text && run.state->adapter == config.adapter) return;
  TrainingState saved;
  // If the last checkpoint is damaged, the run will resume from an earlier one and train again, so
  // the new settings do apply.
  if (!failure_of([&] { saved = CheckpointFolder(config.output).load(run.state->step); }).empty()) {
    return;
  }
  const SavedRecipe recipe = read_saved_recipe(saved);
  config.adapter = recipe.adapter;
  config.precision = recipe.precision;
  config.seed = recipe.seed;
  config.teacher = recipe.teacher;
  // Enable the EMA only if the checkpoint has one. Its decay is irrelevant, as no step will run.
  config.optimizer.ema_decay =
      saved.shards.front().contains("ema") ? std::optional(0.0) : std::nullopt;
  config.kind->restore_settings(config, run, [&] {
    return !has_result(config.output, saved.step) || lacks_validation(config, saved);
  });
}

std::string changes_after_the_end(const TrainConfig& config, const StoredRun& run) {
  if (!has_no_step_left(run, config)) return {};
  auto found = changes_of_weights(config, run);
  std::erase_if(found, [&config](const config::Change& change) {
    const bool follows_steps = change.key == "optimizer.schedule_steps" &&
                               config.optimizer.rate.total_steps == config.steps;
    return change.key == "start" || change.key == "train.steps" || follows_steps;
  });
  return describe(found);
}

}  // namespace oasis::train
