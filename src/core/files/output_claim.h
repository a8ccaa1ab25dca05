#pragma once

#include <filesystem>
#include <string>

#include "core/files/file_lock.h"

namespace oasis {

/// Gives one process at a time the right to write the file or folder `target`, and provides a
/// temporary path for the incomplete output: `target` + ".part", or ".part2" and so on.
///
/// It locks the file `target` + ".oasis-lock", which records the temporary path and the machine.
/// After a crash, the next run on that machine deletes the incomplete output. Another machine's
/// output is never deleted, because on some cluster file systems locks do not show whether its
/// writer is still running.
class OutputClaim {
 public:
  /// What happens to the temporary output when the claim ends.
  enum class Part {
    own,     ///< removed by the destructor, unless it was renamed or `keep` was called
    lasting  ///< always named ".part" and never deleted, so that a later run can resume it
  };

  /// Throws `oasis::Error`: `usage` if another process is writing `target`, and `failed` if files
  /// cannot be created beside it.
  explicit OutputClaim(const std::filesystem::path& target, Part kind = Part::own);
  ~OutputClaim();
  OutputClaim(const OutputClaim&) = delete;
  OutputClaim& operator=(const OutputClaim&) = delete;

  const std::filesystem::path& part() const { return part_; }

  /// Prevents the temporary output `part()` from being deleted, even if this process fails. Call it
  /// before renaming the output to its final name. Throws `oasis::Error` (failed) if a run on
  /// another machine, which the lock did not stop, has taken over the same temporary path.
  void keep();

 private:
  bool write_lock() const;
  bool lock_is_ours_or_empty() const;
  bool still_owns_part() const;

  std::filesystem::path lock_path_, part_;
  FileLock lock_;
  std::string owner_;  ///< identifies this process in the lock file
  int number_ = 1;     ///< the part number: 1 for ".part", 2 for ".part2"
  bool kept_ = false;
};

}  // namespace oasis
