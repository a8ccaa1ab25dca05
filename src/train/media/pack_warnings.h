#pragma once

#include <cstddef>

#include "data/pack_record.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"

namespace oasis::train {

/// `data.intervals` and `data.reverse` as a pack records them. Each is absent at its default.
data::PackSettings frame_order_settings(const DataConfig& data);

/// Warns of the settings that the `count` packed samples of `data.train` override: the degradation,
/// and the validation and excluded clips. Also warns if the run would repeat them too often.
void warn_of_packed_samples(const TrainConfig& config, std::size_t count, const Warn& warn);

}  // namespace oasis::train
