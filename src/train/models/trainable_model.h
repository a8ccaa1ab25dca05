#pragma once

#include <memory>

#include "checkpoint/state_dict.h"
#include "oasis/train/trainable_model.h"
#include "train/adamw.h"

namespace oasis::train {

struct TrainConfig;

/// The model that a configuration trains. `oasis::Error` names what is missing or does not fit.
std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config, c10::Device device);

}  // namespace oasis::train
