#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "config/config_node.h"
#include "trainable/model_recipe.h"
#include "trainable/run_record.h"
#include "trainable/saved_state.h"

namespace oasis::train {

/// What a run's folder says about the run. Constructing it reads no weights and throws nothing.
struct StoredRun {
  /// A run that has stored nothing.
  StoredRun() = default;
  /// Ignores the checkpoints from before `least_step`.
  explicit StoredRun(std::filesystem::path folder, std::int64_t least_step = 0);
  /// Ignores the checkpoints from before the run last ended, since its results are of later steps.
  static StoredRun at_end(const std::filesystem::path& folder) {
    return StoredRun(folder, read_run_record(folder).ended_step.value_or(0));
  }

  /// The run's configuration as it was typed, or nothing if the folder has none.
  std::optional<config::ConfigNode> configuration() const;

  std::filesystem::path folder;
  std::filesystem::path checkpoint;    ///< the newest one that can be read; empty without one
  std::optional<TrainingState> state;  ///< of `checkpoint`
  /// run.json, with the settings of `state` if there is one. Runs of early releases, and those that
  /// were killed just after a save, have their settings only there.
  RunRecord record;
};

/// Copies a checkpoint's settings into `record`, where they outlive the checkpoint.
void record_checkpoint(const TrainingState& state, RunRecord& record);

/// The settings from which a checkpoint's model is built, for any kind of run.
struct SavedRecipe : ModelRecipe {
  std::optional<NetworkConfig> network;  ///< set if the run trained a per-frame network
  Pretraining pretrain = Pretraining::off;
  std::filesystem::path output;
  std::string teacher;
  bool has_discriminator = false;
};

/// Reads the model's settings from a checkpoint's state, without resolving paths or opening files.
SavedRecipe read_saved_recipe(const TrainingState& state);

/// Returns the name under which the checkpoint recorded the metric that selects its best model.
std::string selection_metric(const TrainingState& state);

}  // namespace oasis::train
