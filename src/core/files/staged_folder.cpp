#include "core/files/staged_folder.h"

#include <fmt/format.h>

#include <system_error>

#include "core/files/file_error.h"
#include "core/files/rename_path.h"
#include "oasis/core/error.h"

namespace oasis {
namespace fs = std::filesystem;

StagedFolder::StagedFolder(const fs::path& target) : target_(resolve_output_folder(target)) {
  std::error_code error;
  if (fs::exists(target_) && !(fs::is_directory(target_) && fs::is_empty(target_, error))) {
    throw Error(ExitCode::usage,
                fmt::format("{}: already exists; choose another folder", target_.string()));
  }
  if (target_.has_parent_path()) fs::create_directories(target_.parent_path(), error);
  claim_.emplace(target_);
  fs::create_directory(path(), error);
  if (error) throw FileError(path().string() + ": the folder cannot be created", error.value());
}

void StagedFolder::finish() {
  try {
    rename_finished(path(), target_);
  } catch (const WorkKept&) {
    claim_->keep();
    throw;
  }
}

}  // namespace oasis
