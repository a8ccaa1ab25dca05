#pragma once

#include <filesystem>

#include "oasis/model/network.h"

namespace oasis::convert {

/// Writes the model folder `out` with the present weights of `network`, which was loaded from the
/// folder `source`. The VAE's encoder is copied from there. `oasis::Error` (usage) if `out` exists.
void save_network(const model::Network& network, const std::filesystem::path& source,
                  const std::filesystem::path& out);

}  // namespace oasis::convert
