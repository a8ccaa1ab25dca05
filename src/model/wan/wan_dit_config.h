#pragma once

#include <cstdint>

#include "oasis/model/wan_dit_config.h"

namespace oasis::model {

/// Wan2.1-T2V-1.3B: 1,418,996,800 parameters in 825 tensors.
WanDitConfig wan_1_3b();

/// Throws `oasis::Error` (usage) unless all sizes are positive, `dim` splits into heads of an even
/// size, and the sinusoidal embedding's `freq_dim` is even.
void validate(const WanDitConfig& config);

/// Returns the number of trainable parameters.
std::int64_t parameter_count(const WanDitConfig& config);

}  // namespace oasis::model
