#pragma once

#include <filesystem>

#include "model/oasis/network.h"
#include "oasis/routing/routing_model.h"
#include "routing/head_scores.h"

namespace oasis::routing {

/// Whether the transformer starts from the Wan encoder's latents of the upscaled LQ, not the
/// projector's (eq. 3). `oasis::Error` (usage) if `on_base` finds neither an encoder nor a
/// projector that says it was initialised or trained (`model::projector_is_fit`).
bool starts_from_encoder(const model::ModelFolder& folder, bool on_base);

}  // namespace oasis::routing
