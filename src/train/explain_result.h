#pragma once

#include <string>

#include "train/run/advice.h"
#include "train/train_config.h"

namespace oasis::train {

/// Logs how a finished run compares with its start model and with bicubic upscaling, or why it
/// cannot be compared. Returns the recommended model's folder, as the user would type it.
std::string explain_result(const TrainConfig& config, const RunScores& scores,
                           const RunResult& result);

}  // namespace oasis::train
