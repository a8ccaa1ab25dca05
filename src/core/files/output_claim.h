#pragma once

#include <filesystem>
#include <string>

#include "core/files/file_lock.h"

namespace oasis {

/// Gives one process at a time the right to write a file or folder, and a unique temporary path for
/// the incomplete output (the "part"): `target` + ".part", or ".part2" and so on if that exists.
///
/// A small file, `target` + ".oasis-lock", is locked meanwhile and records which part is in use.
/// The lock is released when its process ends, and the next run removes the part of a killed one.
///
/// Some cluster file systems grant a lock to one process on each machine, or have no locks. The
/// file therefore records the machine too, and the part of another machine is never removed or
/// reused.
class OutputClaim {
 public:
  enum class Part {
    own,     ///< removed by the destructor, unless it was renamed or `keep` was called
    lasting  ///< always ".part"; reused from an earlier process and kept for a later one
  };

  /// Throws `oasis::Error`: `usage` if another process is writing `target`, and `failed` if files
  /// cannot be created beside it.
  explicit OutputClaim(const std::filesystem::path& target, Part kind = Part::own);
  ~OutputClaim();
  OutputClaim(const OutputClaim&) = delete;
  OutputClaim& operator=(const OutputClaim&) = delete;

  const std::filesystem::path& part() const { return part_; }

  /// Keeps the part from now on, even if this process fails. Call it before renaming the part: it
  /// throws `oasis::Error` (failed) if another run, which the lock did not stop, has taken over the
  /// part's path.
  void keep();

 private:
  bool write_lock() const;
  bool holds_lock_text() const;
  bool holds_part() const;

  std::filesystem::path lock_path_, part_;
  FileLock lock_;
  std::string owner_;  ///< the lines that identify this claim in the lock file
  int number_ = 1;     ///< the part number: 1 for ".part", 2 for ".part2"
  bool kept_ = false;
};

}  // namespace oasis
