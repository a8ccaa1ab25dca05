#pragma once

#include <filesystem>
#include <system_error>

#include "oasis/core/error.h"

namespace oasis {

/// Throws an `Error` with `code` if `path` is a pipe, device or socket, or links to one, since
/// reading it may block for ever. Use it for paths found in downloaded data, not for paths from the
/// user, who may pass a pipe on purpose.
inline void refuse_special_file(const std::filesystem::path& path,
                                ExitCode code = ExitCode::unreadable_input) {
  if (std::error_code error; !std::filesystem::is_other(path, error)) return;
  throw Error(code, path.string() + ": is a pipe, device or socket; use a regular file");
}

}  // namespace oasis
