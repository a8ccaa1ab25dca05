#pragma once

#include <c10/core/Device.h>

#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// "bf16" or "fp32". `precision: auto` is that of the run's checkpoints, if `config.output` has
/// any, and otherwise bf16 where `device` has instructions for it.
std::string training_precision(const TrainConfig& config, c10::Device device);

/// Says which precision `auto` became, and warns if `device` emulates it.
void describe_precision(const TrainConfig& config, const std::string& precision,
                        c10::Device device);

}  // namespace oasis::train
