#pragma once

#include <string>

#include "nn/layers.h"
#include "oasis/model/projector.h"

namespace oasis::model {

/// "native_2x" or "upsampled_8x", as model folders spell it.
std::string to_string(ProjectorMode mode);

/// The inverse of `to_string`; anything else throws `oasis::Error` (usage).
ProjectorMode projector_mode_from(const std::string& name);

}  // namespace oasis::model
