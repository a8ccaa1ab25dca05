#pragma once

#include <memory>

#include "oasis/data/sample_source.h"
#include "train/train_config.h"

namespace oasis::train {

/// Wraps the samples of a user's program (`Extensions::samples`). The wrapper sets each sample's
/// `uid` and any empty `origin`, and makes a missing `lq` with the configuration's degradation. It
/// throws `oasis::Error` (usage), naming the origin, if a sample has a wrong shape, dtype or range.
///
/// Throws the same error if `source` is empty.
std::shared_ptr<const data::SampleSource> own_samples(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config);

}  // namespace oasis::train
