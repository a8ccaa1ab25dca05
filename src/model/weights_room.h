#pragma once

#include <cstdint>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// Call it before a DiT of this many parameters is loaded. Throws `oasis::Error` (out_of_memory) if
/// its weights alone exceed the memory that is free on the device, and says what would fit.
void require_room_for_dit(std::int64_t parameters, const LoadOptions& options);

}  // namespace oasis::model
