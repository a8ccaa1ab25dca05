#pragma once

#include <nlohmann/json_fwd.hpp>

#include "train/train_config.h"

namespace oasis::train {

/// Indexes the training and validation data, without changing the output folder, and returns `data`
/// of `--plan --list-data`. Its `files` are those that the run would use, relative to `data.train`.
/// A training clip below the `width`, `height` or `frames` of its `minimum` would be skipped.
nlohmann::json describe_used_data(TrainConfig config);

}  // namespace oasis::train
