#pragma once

#include <c10/core/Device.h>

#include <memory>

#include "oasis/train/trainer.h"
#include "train/train_config.h"

// Builds and validates the model and losses that a user's program adds to a training run.

namespace oasis::train {

Supplied supplied_by(const Extensions& extensions);

/// Seeds the default generator and calls `extensions.model`, which must be set.
std::unique_ptr<TrainableModel> make_custom_model(const Extensions& extensions, std::uint64_t seed,
                                                  c10::Device device, c10::ScalarType precision);

/// Loads the parameters and buffers of `custom` from a model folder or checkpoint. Uses the EMA
/// weights if the folder has them, and the raw weights otherwise. Returns the loaded weights in
/// their stored precision.
checkpoint::StateDict load_custom_weights(const TrainableModel& custom,
                                          const model::ModelFolder& folder);

/// Seeds the default generator and calls `extensions.losses`. Returns no terms if that is not set.
LossTerms make_custom_losses(const Extensions& extensions, const TrainConfig& config,
                             c10::Device device);

/// Returns `parameters` unchanged. Throws `oasis::Error` (usage) if a name or tensor occurs twice,
/// or if a tensor is not a leaf on `device` that requires a gradient.
nn::NamedTensors checked_parameters(nn::NamedTensors parameters, c10::Device device);

/// Returns `buffers` unchanged. Throws `oasis::Error` (usage) if a name occurs twice, or if a
/// tensor is undefined or requires a gradient.
nn::NamedTensors checked_buffers(nn::NamedTensors buffers);

}  // namespace oasis::train
