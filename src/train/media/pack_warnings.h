#pragma once

#include <cstddef>

#include "data/pack_record.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns `data.intervals` and `data.reverse` in the form in which a folder of packed samples
/// records them. A setting that has its default value is omitted.
data::PackSettings frame_order_settings(const DataConfig& data);

/// For a run whose `data.train` holds `count` packed (already degraded) samples. Warns of settings
/// that cannot take effect after packing: another degradation or frame order, and validation or
/// excluded clips that were packed too. Also warns if the run would see each sample too often.
void warn_of_packed_samples(const TrainConfig& config, std::size_t count, const Warn& warn);

}  // namespace oasis::train
