#pragma once

#include <c10/core/Device.h>

#include <string>

#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// Returns "bf16" or "fp32". `precision: auto` selects the precision of the checkpoint
/// of `run`, if there is one, and otherwise bf16 if `device` supports it natively.
std::string training_precision(const TrainConfig& config, const StoredRun& run, c10::Device device);

/// Logs which precision `auto` selected, and warns if `device` has to emulate it.
void describe_precision(const TrainConfig& config, const std::string& precision,
                        c10::Device device);

}  // namespace oasis::train
