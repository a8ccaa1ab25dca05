#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <limits>
#include <string>
#include <type_traits>

#include "config/config_node.h"
#include "config/words.h"

namespace oasis::config {

// Each `read` overload takes the default in `value`, and overwrites it if `node` has the key.

template <typename T>
void require_range(const ConfigNode& node, const std::string& key, T value, T least, T most) {
  if (value >= least && value <= most) return;
  if (most == std::numeric_limits<T>::max()) {
    node.fail(key, fmt::format("{} must be at least {}, not {}", key, least, value));
  }
  node.fail(key, fmt::format("{} must be from {} to {}, not {}", key, least, most, value));
}

inline void read(const ConfigNode& node, const std::string& key, std::int64_t& value,
                 std::int64_t least, std::int64_t most = std::numeric_limits<std::int64_t>::max()) {
  value = node.integer(key, value);
  require_range(node, key, value, least, most);
}

inline void read(const ConfigNode& node, const std::string& key, double& value, double least,
                 double most = std::numeric_limits<double>::max()) {
  value = node.number(key, value);
  require_range(node, key, value, least, most);
}

template <typename T>
void read(const ConfigNode& node, const std::string& key, T& value,
          const Words<std::type_identity_t<T>>& words) {
  value = node.choice(key, words, value);
}

/// Reads a number from 0 to `most`, or the word "off", which is stored as 0.
inline void read_or_off(const ConfigNode& node, const std::string& key, double& value,
                        double most = std::numeric_limits<double>::max()) {
  if (node.has(key) && small_letters(node.text(key)) == "off") {
    value = 0;
  } else {
    read(node, key, value, 0.0, most);
  }
}

}  // namespace oasis::config
