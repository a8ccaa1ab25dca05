#include "core/files/exchange_folders.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cstdio>
#include <system_error>

#include "core/files/write_file.h"
#include "oasis/core/error.h"

namespace oasis {
namespace fs = std::filesystem;

void exchange_folders(const fs::path& a, const fs::path& b) {
  if (::renameat2(AT_FDCWD, a.c_str(), AT_FDCWD, b.c_str(), RENAME_EXCHANGE) == 0) return;
  // Not every file system supports RENAME_EXCHANGE, so fall back to three renames.
  fs::path aside = a;
  std::error_code error;
  do {
    aside += ".old";
  } while (fs::exists(fs::symlink_status(aside, error)));
  fs::rename(b, aside, error);
  if (!error) {
    fs::rename(a, b, error);
    std::error_code ignored;
    fs::rename(aside, error ? b : a, ignored);
  }
  if (error) {
    throw Error(fmt::format("{} cannot replace {}: {}", a.string(), b.string(), error.message()));
  }
}

void replace_folder(const fs::path& part, const fs::path& folder) {
  if (fs::exists(folder)) {
    exchange_folders(part, folder);
    fs::remove_all(part);
  } else {
    fs::rename(part, folder);
  }
  flush_to_disk(fs::absolute(folder).parent_path());
}

}  // namespace oasis
