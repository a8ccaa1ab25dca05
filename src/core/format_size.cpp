#include "core/format_size.h"

#include <fmt/format.h>

#include <algorithm>

namespace oasis {

std::string format_size(std::int64_t bytes) {
  const auto size = static_cast<double>(bytes);
  if (size >= 999.5e6) return fmt::format("{:.1f} GB", size / 1e9);
  return size >= 999.5e3 ? fmt::format("{:.0f} MB", size / 1e6)
                         : fmt::format("{:.0f} kB", std::max(1.0, size / 1e3));
}

}  // namespace oasis
