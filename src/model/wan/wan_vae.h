#pragma once

#include "checkpoint/state_dict.h"
#include "nn/parameter_store.h"
#include "oasis/model/wan_vae.h"

namespace oasis::model {

/// True if the names are those of diffusers' `AutoencoderKLWan`.
bool has_diffusers_vae_names(const checkpoint::StateDict& weights);

/// Renames diffusers' keys to Wan's official ones; the layer indices are derived from `config`.
/// Names that have no counterpart are kept, so that a strict load reports them.
checkpoint::StateDict vae_from_diffusers(const checkpoint::StateDict& weights,
                                         const WanVaeConfig& config);

}  // namespace oasis::model
