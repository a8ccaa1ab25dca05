#pragma once

#include <cstdint>

#include "oasis/model/wan_dit_config.h"

namespace oasis::model {

/// Wan2.1-T2V-1.3B: 1,418,996,800 parameters in 825 tensors.
WanDitConfig wan_1_3b();

/// Throws `oasis::Error` (usage) unless all sizes are positive, the heads divide the width into
/// even parts and the sinusoid has an even length.
void validate(const WanDitConfig& config);

/// The number of trainable values.
std::int64_t parameter_count(const WanDitConfig& config);

}  // namespace oasis::model
