#pragma once

#include <nlohmann/json.hpp>

#include "train/extensions.h"
#include "train/train_config.h"

namespace oasis::train {

/// Implements `--check-start` (docs/runs.md), which tests whether the start model's weights are
/// intact. It measures the VAE's reconstruction PSNR and the DiT's flow-matching loss on training
/// crops, and logs and returns the report. It changes neither the model nor the run's folder.
nlohmann::json check_start(const TrainConfig& config, const Extensions& extensions,
                           c10::Device device);

}  // namespace oasis::train
