#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <tuple>

namespace oasis {

/// Gives `replacement` the mode and group of `old`, as far as the file system and the user's rights
/// allow. Does nothing if `old` is missing or a symbolic link.
inline void copy_permissions(const std::filesystem::path& old,
                             const std::filesystem::path& replacement) {
  struct stat status {};
  if (::lstat(old.c_str(), &status) != 0 || S_ISLNK(status.st_mode)) return;
  std::ignore = ::chown(replacement.c_str(), static_cast<uid_t>(-1), status.st_gid);
  ::chmod(replacement.c_str(), status.st_mode & (S_ISDIR(status.st_mode) ? ALLPERMS : ACCESSPERMS));
}

}  // namespace oasis
