#pragma once

#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// Lists the settings that differ from those of the work stored in `config.output`, and that would
/// have given other weights: "KEY: BEFORE -> NOW; ...". Only keys that match the regular expression
/// `keys` count. A dataset whose old path is gone is assumed to have moved, and does not count.
std::string ignored_changes(const TrainConfig& config, const std::string& keys);

}  // namespace oasis::train
