#pragma once

#include <nlohmann/json.hpp>

#include "train/extensions.h"
#include "train/train_config.h"

namespace oasis::train {

/// Scores the start model on the tasks of its pretraining, which need no reference output. Logs and
/// returns the report of `--check-start` (docs/runs.md). Changes neither the model nor the run.
nlohmann::json check_start(const TrainConfig& config, const Extensions& extensions,
                           c10::Device device);

}  // namespace oasis::train
