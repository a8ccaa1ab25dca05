#pragma once

#include <string>

#include "oasis/nn/head_map.h"

namespace oasis::nn {

/// Returns what `write_head_map` writes.
std::string head_map_text(const HeadMap& map);

}  // namespace oasis::nn
