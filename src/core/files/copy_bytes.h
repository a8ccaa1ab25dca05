#pragma once

#include <filesystem>

namespace oasis {

/// Copies a file, or a folder with all its contents, and follows symbolic links. Each file is
/// written atomically and replaces an existing one. Unlike `std::filesystem::copy`, this succeeds
/// where permissions cannot be set, as on some SMB shares. Throws `oasis::Error` (failed).
void copy_bytes(const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace oasis
