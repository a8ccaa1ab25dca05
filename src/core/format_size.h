#pragma once

#include <cstdint>
#include <string>

namespace oasis {

/// Formats a size for a message, in decimal units: "12 kB", "43 MB", "5.7 GB".
std::string format_size(std::int64_t bytes);

}  // namespace oasis
