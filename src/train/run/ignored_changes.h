#pragma once

#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// Compares `config` with the configuration that the run in `config.output` has saved, and lists
/// the changes that would affect the trained weights, as "KEY: BEFORE -> NOW; ...". Only keys that
/// match the regular expression `keys` are listed. A changed dataset path is left out if the old
/// path no longer exists, since the dataset is then assumed to have moved.
std::string ignored_changes(const TrainConfig& config, const std::string& keys);

}  // namespace oasis::train
