#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "train/train_config.h"
#include "trainable/stored_run.h"

// A run that is resumed at or after `train.steps` trains nothing. These functions make sure that
// settings changed for such a resume do not alter the model that the run has already trained.
namespace oasis::train {

/// Whether `output`/model holds the model of `step`, undamaged. Reads all weight files to verify
/// their hashes, and logs a warning if one is damaged.
bool has_result(const std::filesystem::path& output, std::int64_t step);

/// If the newest checkpoint has already reached `train.steps`, resets those settings in `config`
/// that affect the saved model, such as the precision and the adapter, to the checkpoint's values.
void keep_finished_settings(TrainConfig& config, const StoredRun& run);

/// For a run that has already reached `train.steps`, lists the settings that differ from its last
/// checkpoint's and so have no effect, as "KEY: BEFORE -> NOW; ...". Empty for other runs.
std::string changes_after_the_end(const TrainConfig& config, const StoredRun& run);

}  // namespace oasis::train
