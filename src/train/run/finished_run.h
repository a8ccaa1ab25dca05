#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "train/train_config.h"

// A call that resumes at or after its last step trains nothing, so its changed settings must not
// reach the run's results.
namespace oasis::train {

/// Whether `output`/model is the result of `step`, and is intact. It reads all weights, and warns
/// of damage.
bool has_result(const std::filesystem::path& output, std::int64_t step);

/// If no step is left, gives `config` those settings of the newest checkpoint that determine what
/// its weights compute and how they are stored.
void keep_finished_settings(TrainConfig& config);

/// If no step is left, returns the `ignored_changes` of all settings, and otherwise nothing.
std::string changes_after_the_end(const TrainConfig& config);

}  // namespace oasis::train
