#pragma once

#include <nlohmann/json_fwd.hpp>

#include "train/train_config.h"
#include "trainable/run_origin.h"

namespace oasis::train {

/// Returns the differences between two YAML configurations, as the array `changed_keys` that
/// `--plan --json` prints. Pass both runs' full adapter settings (`ModelRecipe::adapter`) to also
/// detect changes in an adapter's defaults.
nlohmann::json changed_settings(const std::string& before, const std::string& now,
                                const std::string& adapter_before = {},
                                const std::string& adapter_now = {});

/// A run's newest checkpoint, and the model's settings then and now, as they were written.
struct ResumedRun {
  std::filesystem::path checkpoint;
  RunOrigin origin;
  ModelRecipe before, now;
};

/// Lists the changes to the timestep, sigma and head map of an OASIS model since its checkpoint.
std::vector<std::string> changes_to_the_step(const TrainConfig& config, const ResumedRun& run);

/// Checks that `config` can resume the newest checkpoint in its output folder, if there is one.
/// Throws `oasis::Error` (usage) if the stage, start model or architecture differs. If `reports` is
/// true, also logs every other changed key, and warns if the start model has been modified.
/// Writes no files.
void require_same_run(const TrainConfig& config, bool reports);

/// Raises `train.keep_last` in `config` to the value in the run's newest checkpoint, unless
/// `overrides` (the values of `--set`) give that key. Logs the change if `reports` is true.
void keep_stored_checkpoints(TrainConfig& config, const std::vector<std::string>& overrides,
                             bool reports);

}  // namespace oasis::train
