#pragma once

#include <filesystem>
#include <system_error>

#include "oasis/core/error.h"

namespace oasis {

/// Whether `path` is a name such as /dev/stdout, /dev/null or /dev/fd/3, which must be written in
/// place, without any file beside it.
inline bool names_device(const std::filesystem::path& path) {
  return path.parent_path() == "/dev" || path.parent_path() == "/dev/fd";
}

/// Throws an `Error` with `code` if `path` is a pipe, device or socket, or links to one, since
/// reading it may block for ever. Use it for paths found in downloaded data, not for paths from the
/// user, who may pass a pipe on purpose.
inline void refuse_special_file(const std::filesystem::path& path,
                                ExitCode code = ExitCode::unreadable_input) {
  if (std::error_code error; !std::filesystem::is_other(path, error)) return;
  throw Error(code, path.string() + ": is a pipe, device or socket; use a regular file");
}

}  // namespace oasis
