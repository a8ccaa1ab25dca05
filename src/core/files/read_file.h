#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

#include "oasis/core/error.h"

namespace oasis {

/// Returns the contents of a file or pipe. Throws an `Error` with `code` if it cannot be read or is
/// larger than `max_bytes`. `format` names the file type in the message about the size, as in
/// "YAML".
std::string read_bounded_file(const std::filesystem::path& path, std::size_t max_bytes,
                              std::string_view format, ExitCode code = ExitCode::unreadable_input);

/// Returns an error text such as "larger than the limit of 1 MiB for YAML files".
std::string beyond_size_limit(std::size_t max_bytes, std::string_view format);

}  // namespace oasis
