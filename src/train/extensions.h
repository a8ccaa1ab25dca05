#pragma once

#include <c10/core/Device.h>

#include <memory>

#include "oasis/train/trainer.h"
#include "train/train_config.h"

// Takes what a program adds to a run, and rejects what the trainer could not work with.

namespace oasis::train {

Supplied supplied_by(const Extensions& extensions);

/// Calls `extensions.model`, which is set, with the default generator seeded.
std::unique_ptr<TrainableModel> make_custom_model(const Extensions& extensions,
                                                  const TrainConfig& config, c10::Device device);

/// Likewise `extensions.losses`; no terms if it is not set.
LossTerms make_custom_losses(const Extensions& extensions, const TrainConfig& config,
                             c10::Device device);

/// The samples of `source` with their numbers filled in; one of another shape or type throws.
/// Throws `oasis::Error` (usage) if the source is empty.
std::shared_ptr<const data::SampleSource> checked_source(
    std::shared_ptr<const data::SampleSource> source, std::int64_t scale = 4);

/// Returns `parameters`. Throws `oasis::Error` (usage) if one cannot be trained on `device`, or a
/// name or tensor occurs twice.
nn::NamedTensors checked_parameters(nn::NamedTensors parameters, c10::Device device);

}  // namespace oasis::train
