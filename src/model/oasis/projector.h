#pragma once

#include <string>

#include "nn/layers.h"
#include "oasis/model/projector.h"

namespace oasis::model {

/// Returns "native_2x" or "upsampled_8x", the spelling used in model.yaml.
std::string to_string(ProjectorMode mode);

/// The inverse of `to_string`; anything else throws `oasis::Error` (usage).
ProjectorMode projector_mode_from(const std::string& name);

}  // namespace oasis::model
