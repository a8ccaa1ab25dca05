#include "train/run/finished_run.h"

#include <algorithm>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "train/run/ignored_changes.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

/// Returns the state.json of the newest checkpoint if that checkpoint has reached `train.steps`,
/// and nothing otherwise.
std::optional<TrainingState> final_state(const TrainConfig& config) {
  const std::filesystem::path newest = CheckpointFolder(config.output).newest_readable();
  if (newest.empty()) return std::nullopt;
  TrainingState state = read_state(newest);
  return state.step >= config.steps ? std::optional(std::move(state)) : std::nullopt;
}

bool lacks_validation(const TrainConfig& config, const TrainingState& state) {
  const auto latest = state.validation.value_or(ValidationRecord()).latest.value_or(ModelScore());
  const std::string metric = selection_metric(config.best.name(), config.text);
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

void keep_finished_settings(TrainConfig& config) {
  const std::optional<TrainingState> stated = final_state(config);
  if (!stated || (stated->config == config.text && stated->adapter == config.adapter)) return;
  TrainingState saved;
  // If the last checkpoint is damaged, the run will resume from an earlier one and train again, so
  // the new settings do apply.
  if (!failure_of([&] { saved = CheckpointFolder(config.output).load(stated->step); }).empty()) {
    return;
  }
  const auto root = config::ConfigNode::parse(saved.config, "the checkpoint's settings");
  config.adapter = saved.adapter;
  config.precision = saved.precision;
  config.seed = static_cast<std::uint64_t>(root.integer("seed", 0));
  config.teacher = root.text("teacher", "");
  // Enable the EMA only if the checkpoint has one. Its decay is irrelevant, as no step will run.
  config.optimizer.ema_decay =
      saved.shards.front().contains("ema") ? std::optional(0.0) : std::nullopt;
  config.kind->restore_settings(config, saved.config, [&] {
    return !has_result(config.output, saved.step) || lacks_validation(config, saved);
  });
}

std::string changes_after_the_end(const TrainConfig& config) {
  return final_state(config) ? ignored_changes(config, R"((?!(start|train\.steps)$).*)") : "";
}

}  // namespace oasis::train
