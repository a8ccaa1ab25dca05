#pragma once

#include "config/config_node.h"
#include "oasis/nn/head_map.h"

namespace oasis::nn {

/// Reads the `window` entry, [frames, rows, columns], of a head map or a model.yaml. Throws
/// `oasis::Error` (usage) with file and line if a size is even.
AttentionWindow read_window(const config::ConfigNode& node);

}  // namespace oasis::nn
