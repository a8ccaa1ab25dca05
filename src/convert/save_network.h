#pragma once

#include <filesystem>

#include "model/model_folder.h"
#include "oasis/model/network.h"

namespace oasis::convert {

/// Writes the model folder `out` with the current weights of `network`, which was loaded from the
/// model `source`. The VAE's encoder is copied from `source`. Throws `oasis::Error` (usage) if
/// `out` exists. With `as_trained`, the model and its projector are marked as trained.
void save_network(const model::Network& network, const model::ModelFolder& source,
                  const std::filesystem::path& out, bool as_trained = false);

}  // namespace oasis::convert
