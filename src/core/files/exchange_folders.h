#pragma once

#include <filesystem>

namespace oasis {

/// Swaps the names of two folders, atomically if the file system supports it. Throws `oasis::Error`
/// (failed) on failure; both then have their old names.
void exchange_folders(const std::filesystem::path& a, const std::filesystem::path& b);

/// Renames the finished folder `part` to `folder`, replacing any existing one. Both must be on one
/// file system. If the process is killed meanwhile, `folder` is either the old or the new folder.
/// On a file system without an atomic exchange, the old one may instead be left as `part` + ".old".
void replace_folder(const std::filesystem::path& part, const std::filesystem::path& folder);

}  // namespace oasis
