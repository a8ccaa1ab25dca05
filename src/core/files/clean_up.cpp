#include "core/files/clean_up.h"

#include <mutex>
#include <set>

#include "core/files/rename_path.h"
#include "oasis/core/log.h"

namespace oasis {
namespace fs = std::filesystem;
namespace {

constexpr const char* kTrashFolder = ".oasis-trash";
constexpr const char* kTrashPrefix = "discarded-";

}  // namespace

bool clean_up(const fs::path& path) {
  empty_trash(path.parent_path());
  std::error_code error, stuck;
  // Retry, because `remove_all` fails if another process deletes or adds a file at the same time.
  for (int retries = 0; retries < 100; ++retries) {
    fs::remove_all(path, error);
    if (!error || (retries > 0 && error != std::errc::no_such_file_or_directory)) break;
  }
  if (!error || fs::symlink_status(path, stuck).type() == fs::file_type::not_found) return true;
  const fs::path trash = path.parent_path() / kTrashFolder;
  fs::create_directory(trash, stuck);
  fs::rename(path, trash / (kTrashPrefix + random_name()), stuck);
  warn_not_deleted(path, error, stuck ? path : trash);
  if (std::error_code in_use; stuck) fs::remove(trash, in_use);
  return !stuck;
}

void empty_trash(const fs::path& folder) {
  std::error_code error, in_use;
  fs::directory_iterator item(folder / kTrashFolder, error);
  if (error) return;
  for (; !error && item != fs::directory_iterator(); item.increment(error)) {
    if (item->path().filename().string().starts_with(kTrashPrefix)) fs::remove_all(*item, in_use);
  }
  fs::remove(folder / kTrashFolder, in_use);
}

void warn_not_deleted(const fs::path& path, const std::error_code& error, const fs::path& remains) {
  static std::mutex mutex;
  static std::set<fs::path> reported;
  const std::lock_guard lock(mutex);
  if (!reported.insert(path).second) return;
  log::warn(
      "{} cannot be deleted ({}); a program may have it open. It is left{} for a later clean-up",
      path.string(), error.message(), remains == path ? "" : " in " + remains.string());
}

}  // namespace oasis
