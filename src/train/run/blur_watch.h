#pragma once

#include <map>
#include <string>

#include "train/run/training_log.h"
#include "train/train_config.h"

namespace oasis::train {

/// A warning with the setting to try, if a run's log has shown the signs of blur over its last
/// validations of the same clips (docs/training.md, "If the model blurs"); otherwise empty.
std::string describe_blur(std::map<std::string, Curve> curves, const LossConfig& loss);

}  // namespace oasis::train
