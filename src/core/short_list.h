#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace oasis {

/// Joins at most `max_shown` items for a message, and counts the rest: "a, b, and 3 more".
inline std::string short_list(const std::vector<std::string>& items, std::size_t max_shown,
                              const char* separator = ", ") {
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) text += separator;
    if (i == max_shown) return text + "and " + std::to_string(items.size() - i) + " more";
    text += items[i];
  }
  return text;
}

}  // namespace oasis
