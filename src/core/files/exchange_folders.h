#pragma once

#include <filesystem>

namespace oasis {

class OutputClaim;

/// Swaps the names of two folders, atomically if the file system supports it, and otherwise by
/// three renames. Returns the new path of the folder that was `b`. This is `a`, or a temporary name
/// if only the third rename failed. Throws `oasis::Error` (failed) if `a` could not become `b`;
/// both folders then have their old names, unless the message gives another.
std::filesystem::path exchange_folders(const std::filesystem::path& a,
                                       const std::filesystem::path& b);

/// Renames the finished folder `part` to `folder`, replacing any existing one. Both must be on one
/// file system. If the process is killed meanwhile, `folder` is either the old or the new folder.
/// On a file system without an atomic exchange, a kill may instead leave the old folder under the
/// name `part` + ".old". Throws `WorkKept` if the rename fails. A failure to delete the old folder
/// is only a warning.
void replace_folder(const std::filesystem::path& part, const std::filesystem::path& folder);

/// Renames the temporary folder `claim.part()` to `folder`, replacing any existing one. If the
/// rename fails, this throws `WorkKept` and tells `claim` not to delete the temporary folder.
void replace_folder(OutputClaim& claim, const std::filesystem::path& folder);

}  // namespace oasis
