#pragma once

#include <cstddef>
#include <filesystem>
#include <set>

#include "data/pack_record.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns `data.intervals` and `data.reverse` in the form in which a folder of packed samples
/// records them. A setting that has its default value is omitted.
data::PackSettings frame_order_settings(const DataConfig& data);

/// Returns the folders in `data.train` whose record names a degradation with a direction. Releases
/// up to 0.14.0 did not mark such samples in their shards.
std::set<std::filesystem::path> packs_with_direction(const DataConfig& data);

/// Warns of problems with the `count` packed (already degraded) samples in `data.train`: they were
/// packed with another degradation or frame order, or the run would repeat each one too often.
void warn_of_packed_samples(const TrainConfig& config, std::size_t count, const Warn& warn);

}  // namespace oasis::train
