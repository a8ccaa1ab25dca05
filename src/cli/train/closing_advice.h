#pragma once

#include <nlohmann/json.hpp>

#include "train/run/advice.h"
#include "train/train_config.h"

namespace oasis::cli {

/// Tells the user which model of a finished run to use. Returns `comparison` of the JSON report.
nlohmann::json give_advice(const train::TrainConfig& config, const train::RunScores& scores);

}  // namespace oasis::cli
