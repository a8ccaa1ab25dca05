#pragma once

#include <nlohmann/json_fwd.hpp>

#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// Returns the differences between two records of settings, as the array `changed_keys` that
/// `--plan --json` prints.
nlohmann::json changed_keys(const config::Settings& before, const config::Settings& now);
/// The same from `run` to `config`.
nlohmann::json changed_keys(const StoredRun& run, const TrainConfig& config);

/// Lists the changes since `run` last stored its settings that would give
/// other weights. A dataset that has only moved is left out.
std::vector<config::Change> changes_of_weights(const TrainConfig& config, const StoredRun& run);

/// Says so if `config` gives an OASIS model another head map than the checkpoint of `run` has.
std::vector<std::string> changes_to_the_heads(const TrainConfig& config, const StoredRun& run);

/// Checks that `config` can resume the newest checkpoint of `run`, if there is one.
/// Throws `oasis::Error` (usage) if the stage, start model or architecture differs. If `reports` is
/// true, also logs every other changed key, and warns if the start model has been modified.
/// Writes no files.
void require_same_run(const TrainConfig& config, const StoredRun& run, bool reports);

/// Raises `train.keep_last` in `config` to the value in the run's newest checkpoint, unless
/// `overrides` (the values of `--set`) give that key. Logs the change if `reports` is true.
void keep_stored_checkpoints(TrainConfig& config, const StoredRun& run,
                             const std::vector<std::string>& overrides, bool reports);

}  // namespace oasis::train
