#pragma once

#include <cstddef>

#include "train/run/run_warnings.h"
#include "train/train_config.h"

namespace oasis::train {

/// Warns of the settings that the `count` packed samples of `data.train` override: the degradation,
/// and the validation and excluded clips. Also warns if the run would repeat them too often.
void warn_of_packed_samples(const TrainConfig& config, std::size_t count, const Warn& warn);

}  // namespace oasis::train
