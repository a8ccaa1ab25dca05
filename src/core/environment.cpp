#include "core/environment.h"

#include <cstdlib>

namespace oasis {

std::string from_environment(const char* name, const std::string& absent) {
  const char* value = std::getenv(name);
  return value == nullptr || *value == '\0' ? absent : value;
}

std::filesystem::path in_user_cache(const std::string& below) {
  const std::filesystem::path cache = from_environment("XDG_CACHE_HOME");
  if (!cache.empty()) return cache / below;
  const std::filesystem::path home = from_environment("HOME");
  return home.empty() ? home : home / ".cache" / below;
}

std::filesystem::path installed_models_folder() {
  return from_environment("OASIS_MODELS_DIR", in_user_cache("oasis/models"));
}

}  // namespace oasis
