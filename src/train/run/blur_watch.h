#pragma once

#include <map>
#include <string>

#include "train/run/training_log.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns a warning that suggests a setting, if a run's log shows signs of blur over its last
/// validations of the same clips (docs/runs.md, "If the model blurs"). Otherwise returns an
/// empty string.
std::string describe_blur(std::map<std::string, Curve> curves, const LossConfig& loss,
                          std::int64_t same_set_since = 0);

}  // namespace oasis::train
