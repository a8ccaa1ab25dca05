#pragma once

#include <map>
#include <string>

#include "train/run/training_log.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns a warning that suggests a lower `loss.warp` if the logged `curves` show that the model
/// has started to blur (docs/runs.md, "If the model blurs"), and otherwise an empty string.
/// Validations before the step `same_set_since` used other clips, and are ignored.
std::string describe_blur(std::map<std::string, Curve> curves, const LossConfig& loss,
                          std::int64_t same_set_since = 0);

}  // namespace oasis::train
