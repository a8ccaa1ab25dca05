#pragma once

#include <memory>

#include "checkpoint/state_dict.h"
#include "oasis/train/trainable_model.h"
#include "train/adamw.h"

namespace oasis::train {

struct TrainConfig;

/// Builds the model that `config` trains. Throws `oasis::Error` if something is missing or
/// incompatible.
std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config, c10::Device device);

}  // namespace oasis::train
