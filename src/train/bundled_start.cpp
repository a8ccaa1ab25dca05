#include "train/bundled_start.h"

#include <system_error>

#include "catalogue/catalogue.h"
#include "core/program.h"

namespace oasis::train {

bool is_bundled_model(const std::filesystem::path& path) {
  namespace fs = std::filesystem;
  if (shipped_path("models/catalogue.yaml").empty()) return false;
  const auto known = catalogue::Catalogue::load();
  std::error_code error;
  for (fs::path folder = fs::weakly_canonical(fs::absolute(path), error);
       folder.has_relative_path(); folder = folder.parent_path()) {
    const catalogue::Entry* entry = known.find(folder.filename().string());
    if (entry != nullptr && entry->sources.empty() &&
        fs::equivalent(shipped_path("models/" + entry->name), folder, error)) {
      return true;
    }
  }
  return false;
}

}  // namespace oasis::train
