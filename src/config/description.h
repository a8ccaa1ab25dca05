#pragma once

#include <string>

#include "config/config_node.h"

namespace oasis::config {

/// Reads a free-text field, such as an author. The key is required, but its value may be empty.
inline std::string read_description(const ConfigNode& node, const std::string& key) {
  return node.has(key) ? node.text(key, "") : node.text(key);
}

}  // namespace oasis::config
