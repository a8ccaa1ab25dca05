#pragma once

#include <nlohmann/json_fwd.hpp>

#include "train/train_config.h"

namespace oasis::train {

/// Returns the JSON object `data` that `--plan --list-data` prints. Its entry `files` lists the
/// training and validation files that the run would use, relative to `data.train`. Its entry
/// `minimum` has the `width`, `height` and `frames` below which a training clip is skipped. The
/// run's output folder is not changed.
nlohmann::json describe_used_data(TrainConfig config);

}  // namespace oasis::train
