#pragma once

#include <filesystem>
#include <system_error>

namespace oasis {

/// Deletes a file or folder that is no longer needed. Returns true if nothing is left at `path`.
///
/// A failed deletion only gives a warning. NFS, for example, cannot delete a folder in which a file
/// is open. If possible, the remains are then moved to the folder `.oasis-trash` beside `path`,
/// where `empty_trash` deletes them later.
bool clean_up(const std::filesystem::path& path);

/// Deletes the files that `clean_up` could not delete and moved to `folder`/.oasis-trash. Errors
/// are ignored.
void empty_trash(const std::filesystem::path& folder);

/// Warns that `path` could not be deleted, at most once for each path. `remains` is where its files
/// are now: `path` itself, or the trash folder.
void warn_not_deleted(const std::filesystem::path& path, const std::error_code& error,
                      const std::filesystem::path& remains);

}  // namespace oasis
