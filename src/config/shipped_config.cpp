#include "config/shipped_config.h"

#include <fmt/format.h>

#include <system_error>

#include "core/program.h"

namespace oasis::config {

std::filesystem::path find_shipped_config(const std::filesystem::path& name) {
  if (name.is_absolute()) return {};
  for (const char* suffix : {"", ".yaml"}) {
    std::filesystem::path shipped =
        shipped_path(fmt::format("configs/{}{}", name.string(), suffix));
    if (std::error_code error; std::filesystem::is_regular_file(shipped, error)) return shipped;
  }
  return {};
}

}  // namespace oasis::config
