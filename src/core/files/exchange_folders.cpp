#include "core/files/exchange_folders.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cstdio>
#include <system_error>

#include "core/files/clean_up.h"
#include "core/files/file_error.h"
#include "core/files/output_claim.h"
#include "core/files/rename_path.h"
#include "core/files/write_file.h"

namespace oasis {
namespace fs = std::filesystem;

fs::path exchange_folders(const fs::path& a, const fs::path& b) {
  if (::renameat2(AT_FDCWD, a.c_str(), AT_FDCWD, b.c_str(), RENAME_EXCHANGE) == 0) return a;
  // Not every file system supports RENAME_EXCHANGE, so fall back to three renames.
  fs::path aside = a;
  std::error_code error;
  do {
    aside += ".old";
  } while (fs::exists(fs::symlink_status(aside, error)));
  rename_path(b, aside);
  error = try_rename(a, b);
  if (!error) return try_rename(aside, a) ? aside : a;
  throw FileError(fmt::format("{} cannot replace {}", a.string(), b.string()), error.value(),
                  try_rename(aside, b) ? "; the old folder is now " + aside.string() : "");
}

void replace_folder(const fs::path& part, const fs::path& folder) {
  if (!fs::exists(folder)) {
    rename_finished(part, folder);
  } else {
    try {
      clean_up(exchange_folders(part, folder));
    } catch (const FileError& error) {
      throw WorkKept(error, part, folder);
    }
  }
  flush_to_disk(fs::absolute(folder).parent_path());
}

void replace_folder(OutputClaim& claim, const fs::path& folder) {
  try {
    replace_folder(claim.part(), folder);
  } catch (const WorkKept&) {
    claim.keep();
    throw;
  }
}

}  // namespace oasis
