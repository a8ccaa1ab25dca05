#pragma once

#include <string>

#include "config/config_node.h"

namespace oasis::config {

/// Text for people, such as an author: the key is required, but its value may be left empty.
inline std::string read_description(const ConfigNode& node, const std::string& key) {
  return node.has(key) ? node.text(key, "") : node.text(key);
}

}  // namespace oasis::config
