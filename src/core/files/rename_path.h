#pragma once

#include <filesystem>
#include <string>
#include <system_error>

#include "core/files/file_error.h"

namespace oasis {

/// Renames a file or folder, and returns the error if that fails. Errors that may be temporary are
/// retried for five seconds. They occur, for example, while a Windows virus scanner has a new file
/// open.
std::error_code try_rename(const std::filesystem::path& from, const std::filesystem::path& to);

/// Renames a file or folder with the retries of `try_rename`. Throws `oasis::Error` (failed) if the
/// rename fails.
void rename_path(const std::filesystem::path& from, const std::filesystem::path& to);

/// Thrown when a finished output cannot be renamed from its temporary path `part` to `target`. The
/// message tells the user where the output is, so a handler must not delete it.
class WorkKept : public FileError {
 public:
  WorkKept(const FileError& cause, const std::filesystem::path& part,
           const std::filesystem::path& target);

  std::filesystem::path kept;  ///< the temporary path that still holds the finished output
};

/// Renames a finished output from its temporary path `part` to `target`, with the retries of
/// `try_rename`. If that fails, it throws `WorkKept`, or a plain `FileError` if `part` no longer
/// exists.
void rename_finished(const std::filesystem::path& part, const std::filesystem::path& target);

/// Whether `path` is a mount point. A rename cannot replace a mount point.
bool is_mount_point(const std::filesystem::path& path);

/// Returns the rename target that makes a finished folder appear at `output`: the link's target if
/// `output` is a symbolic link to an empty folder, and otherwise `output`. Throws `oasis::Error`
/// (usage) for a broken link, a mount point or ".", which a rename cannot replace.
std::filesystem::path resolve_output_folder(const std::filesystem::path& output);

/// Returns 16 random hex digits, for a file name that is unique across processes and machines.
std::string random_name();

}  // namespace oasis
