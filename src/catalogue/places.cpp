#include "catalogue/places.h"

#include "core/environment.h"
#include "oasis/core/error.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;

fs::path require_home(fs::path folder) {
  if (!folder.empty()) return folder;
  throw Error(
      "HOME is not set, so the model cache cannot be located: set OASIS_MODELS_DIR and HOME");
}

fs::path models_folder() { return require_home(installed_models_folder()); }

fs::path downloads_folder() {
  return require_home(from_environment("OASIS_DOWNLOADS_DIR", in_user_cache("oasis/downloads")));
}

fs::path settings_folder() {
  const fs::path config = from_environment("XDG_CONFIG_HOME");
  return (config.empty() ? require_home(from_environment("HOME")) / ".config" : config) / "oasis";
}

}  // namespace oasis::catalogue
