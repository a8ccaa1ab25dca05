#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string>

#include "oasis/core/error.h"

namespace oasis::metrics {

/// The value of an enumeration by its name; `names` are those of all its values, in their order.
/// Throws `oasis::Error` (usage) for another name.
template <typename Enum, std::size_t N>
Enum value_named(const std::string& name, const std::array<const char*, N>& names) {
  const auto found = std::find(names.begin(), names.end(), name);
  if (found == names.end()) {
    throw Error(ExitCode::usage,
                fmt::format("\"{}\" is not one of {}", name, fmt::join(names, ", ")));
  }
  return static_cast<Enum>(found - names.begin());
}

}  // namespace oasis::metrics
