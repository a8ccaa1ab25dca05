#include "train/start_model.h"

#include <fmt/format.h>

#include <system_error>

#include "catalogue/install.h"
#include "core/files/home_path.h"
#include "model/family.h"

namespace oasis::train {
namespace {

void require_trainable(const config::ConfigNode& root, const std::string& name,
                       const std::string& family) {
  const bool per_frame = family == "realesrgan";
  if (!per_frame && family != "oasis") {
    root.fail("start", fmt::format("{} is a {} model; OASIS models and Compact networks can be "
                                   "trained",
                                   name, family));
  }
  if (per_frame && !root.has("network")) {
    root.fail("start", fmt::format("{} is a per-frame network, and this configuration trains "
                                   "OASIS: use student.yaml",
                                   name));
  }
}

}  // namespace

StartModel find_start(const config::ConfigNode& root) {
  const std::string name = root.text("start");
  StartModel start;
  start.path = path_from(name);
  std::error_code error;
  const auto is_model = [&error](const std::filesystem::path& path) {
    return std::filesystem::is_regular_file(path, error) ||
           std::filesystem::exists(path / "model.yaml", error);
  };
  if (!is_model(start.path)) {
    if (const model::Family* family = model::family_without_files(name)) {
      require_trainable(root, name, family->name);
    }
    const auto known = catalogue::Catalogue::load();
    const catalogue::Entry* entry = known.find(name);
    if (entry == nullptr || !entry->upscales) return start;
    start.path = catalogue::installed(*entry);
    if (start.path.empty()) {
      require_trainable(root, name, entry->convert.empty() ? "oasis" : entry->convert);
      return {entry->name, entry->name, true, entry->scale};
    }
  }
  const model::ModelCard card = model::model_at(start.path).card;
  require_trainable(root, name, card.family);
  start.known = true;
  start.scale = card.scale;
  return start;
}

}  // namespace oasis::train
