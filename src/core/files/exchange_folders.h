#pragma once

#include <filesystem>

namespace oasis {

class OutputClaim;

/// Swaps the names of the folders `a` and `b`, atomically if the file system supports it. Returns
/// where the old `b` now is: normally `a`, or a temporary path if it could not be moved there.
/// Throws `oasis::Error` (failed) if `a` cannot be renamed to `b`, after trying to restore the old
/// names.
std::filesystem::path exchange_folders(const std::filesystem::path& a,
                                       const std::filesystem::path& b);

/// Renames the finished folder `part` to `folder` on the same file system, replacing any existing
/// one. This is atomic where the file system supports it; elsewhere, a crash may leave the old
/// folder at `part` + ".old". Throws `WorkKept` if the rename fails. A failure to delete the old
/// folder is only a warning.
void replace_folder(const std::filesystem::path& part, const std::filesystem::path& folder);

/// Renames the temporary folder `claim.part()` to `folder`, replacing any existing one. If the
/// rename fails, this throws `WorkKept` and tells `claim` not to delete the temporary folder.
void replace_folder(OutputClaim& claim, const std::filesystem::path& folder);

}  // namespace oasis
