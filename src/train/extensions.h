#pragma once

#include <c10/core/Device.h>

#include <memory>

#include "oasis/train/trainer.h"
#include "train/train_config.h"

// Builds and validates the model, losses and samples that a user's program adds to a training run.

namespace oasis::train {

Supplied supplied_by(const Extensions& extensions);

/// Seeds the default generator and calls `extensions.model`, which must be set.
std::unique_ptr<TrainableModel> make_custom_model(const Extensions& extensions, std::uint64_t seed,
                                                  c10::Device device, c10::ScalarType precision);

/// Loads the buffers of a custom result or checkpoint, and its EMA weights if it has any, or else
/// its raw ones. Returns those weights as they are stored.
checkpoint::StateDict load_custom_weights(const TrainableModel& custom,
                                          const model::ModelFolder& folder);

/// Seeds the default generator and calls `extensions.losses`. Returns no terms if that is not set.
LossTerms make_custom_losses(const Extensions& extensions, const TrainConfig& config,
                             c10::Device device);

/// Wraps `source` so that each sample gets its `uid`, and a sample of the wrong shape or type
/// throws. Throws `oasis::Error` (usage) if the source is empty.
std::shared_ptr<const data::SampleSource> checked_source(
    std::shared_ptr<const data::SampleSource> source, std::int64_t scale = 4);

/// Returns `parameters`. Throws `oasis::Error` (usage) if one cannot be trained on `device`, or a
/// name or tensor occurs twice.
nn::NamedTensors checked_parameters(nn::NamedTensors parameters, c10::Device device);

}  // namespace oasis::train
