#include "core/files/bundled_models.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <system_error>

#include "core/program.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

// Must list the same models as OASIS_BUNDLED_MODELS in cmake/OasisTargets.cmake.
constexpr auto kBundledModels =
    std::to_array<std::string_view>({"oasis-small-v3", "oasis-small-v2", "oasis-small",
                                     "oasis-student", "oasis-tiny", "oasis-mini", "wan-mini"});

bool is_bundled_folder(const std::filesystem::path& folder) {
  const auto name = folder.filename(), models = folder.parent_path();
  if (std::ranges::find(kBundledModels, name.native()) == kBundledModels.end()) return false;
  std::error_code error;
  // Compare inodes, because this installation's models/ may be a symbolic link to another disk.
  if (equivalent(shipped_path("models" / name), folder, error)) return true;
  return models.filename() == "models" && exists(models / "catalogue.yaml", error) &&
         exists(models.parent_path() / "configs/stage1.yaml", error);
}

}  // namespace

bool is_bundled_model(const std::filesystem::path& path) {
  std::error_code error;
  for (auto folder = weakly_canonical(absolute(path, error), error); folder.has_relative_path();
       folder = folder.parent_path()) {
    if (is_bundled_folder(folder)) return true;
  }
  return false;
}

void refuse_bundled_target(const std::filesystem::path& target) {
  if (!is_bundled_model(target.has_parent_path() ? target.parent_path() : ".")) return;
  throw Error(ExitCode::usage, fmt::format("{} is in a bundled model, which is never changed: work "
                                           "on a copy of the model, or choose another output",
                                           target.string()));
}

}  // namespace oasis
