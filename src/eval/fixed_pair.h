#pragma once

#include <array>

#include "eval/metric_types.h"

namespace oasis::eval {

/// Returns two successive frames of a degraded clip and of its reference, uint8 `[3, 256, 256]`
/// each. A user's metric is identified by its value on them. Results store that value, so the
/// frames must never change.
///
/// They are frames 0 and 3 of samples/train/city.mp4 (CC0). The degraded ones were downscaled x4,
/// given noise and a tint, and upscaled again.
std::array<FramePair, 2> fixed_pair();

}  // namespace oasis::eval
