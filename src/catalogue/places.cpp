#include "catalogue/places.h"

#include <cstdlib>

#include "oasis/core/error.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;

fs::path in_home(const char* name) {
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0') {
    throw Error(
        "HOME is not set, so the model cache cannot be located: set OASIS_MODELS_DIR and HOME");
  }
  return fs::path(home) / name;
}

std::string from_environment(const char* name, const std::string& absent) {
  const char* value = std::getenv(name);
  return value == nullptr || *value == '\0' ? absent : value;
}

namespace {
fs::path xdg_folder(const char* variable, const char* usual) {
  const std::string folder = from_environment(variable, "");
  return (folder.empty() ? in_home(usual) : fs::path(folder)) / "oasis";
}

/// What the environment variable names, or else `name` in the cache.
fs::path folder_from(const char* variable, const char* name) {
  const std::string own = from_environment(variable, "");
  if (!own.empty()) return own;
  return xdg_folder("XDG_CACHE_HOME", ".cache") / name;
}
}  // namespace

fs::path models_folder() { return folder_from("OASIS_MODELS_DIR", "models"); }

fs::path downloads_folder() { return folder_from("OASIS_DOWNLOADS_DIR", "downloads"); }

HashCache known_hashes() { return HashCache(models_folder() / ".hashes"); }

fs::path settings_folder() { return xdg_folder("XDG_CONFIG_HOME", ".config"); }

}  // namespace oasis::catalogue
