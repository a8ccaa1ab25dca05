#include "core/files/utf8_name.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

namespace oasis {

std::string utf8_name(const std::string& name) try {
  static_cast<void>(nlohmann::json(name).dump());
  return name;
} catch (const nlohmann::json::type_error&) {
  std::string escaped;
  for (const char letter : name) {
    const unsigned byte = static_cast<unsigned char>(letter);
    escaped += byte < 128 ? std::string(1, letter) : fmt::format("%{:02X}", byte);
  }
  return escaped;
}

}  // namespace oasis
