#include "train/bundled_start.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "catalogue/catalogue.h"
#include "core/files/staged_folder.h"
#include "core/program.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"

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

std::filesystem::path working_copy(const std::filesystem::path& model,
                                   const std::filesystem::path& copy) {
  const model::ModelCard card = model::ModelFolder(model).card;
  if (std::filesystem::exists(copy / "model.yaml")) {
    const model::ModelCard there = model::ModelFolder(copy).card;
    const bool same = std::ranges::all_of(card.files, [&there](const auto& file) {
      const auto found = there.files.find(file.first);
      return file.first == "projector.safetensors" ||
             (found != there.files.end() && found->second == file.second);
    });
    if (same) return copy;
    throw Error(ExitCode::usage,
                fmt::format("{} is not a copy of {}: set start to it to resume that run, or choose "
                            "another output",
                            copy.string(), model.string()));
  }
  StagedFolder folder(copy);
  for (const auto& item : std::filesystem::directory_iterator(model)) {
    const auto extension = item.path().extension();
    if (extension != ".safetensors" && extension != ".yaml") continue;
    const auto target = folder.path() / item.path().filename();
    std::filesystem::copy_file(item.path(), target);
    // An installation may be read-only.
    std::filesystem::permissions(target, std::filesystem::perms::owner_write,
                                 std::filesystem::perm_options::add);
  }
  folder.finish();
  return copy;
}

}  // namespace oasis::train
