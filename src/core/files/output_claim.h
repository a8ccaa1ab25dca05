#pragma once

#include <filesystem>
#include <string>

#include "core/files/file_lock.h"

namespace oasis {

/// The right to make a file or folder, which one process at a time has, and a name that nobody else
/// uses for what is not complete yet: `target` + ".part", or ".part2" and so on where somebody's
/// file has that name.
///
/// A small file, `target` + ".oasis-lock", is locked meanwhile and says which part is being made.
/// The lock dies with its process; what a killed one has left is removed by the next.
///
/// Some cluster file systems grant a lock to one process on each machine, or have none. The file
/// therefore names its machine too, and the part of another machine is never removed or reused.
class OutputClaim {
 public:
  enum class Part {
    own,     ///< removed at the end, unless it has got another name or `keep` was called
    lasting  ///< always ".part", as an earlier process has left it; stays for a later one
  };

  /// Throws `oasis::Error`: `usage` if another process is making `target`; `failed` if files cannot
  /// be made beside it.
  explicit OutputClaim(const std::filesystem::path& target, Part kind = Part::own);
  ~OutputClaim();
  OutputClaim(const OutputClaim&) = delete;
  OutputClaim& operator=(const OutputClaim&) = delete;

  const std::filesystem::path& part() const { return part_; }

  /// From now on the part stays, whatever becomes of this process. Call it before renaming the
  /// part: it throws `oasis::Error` (failed) if a run that the lock did not stop uses that name
  /// now.
  void keep();

 private:
  bool write_lock() const;
  bool holds_lock_text() const;
  bool holds_part() const;

  std::filesystem::path lock_path_, part_;
  FileLock lock_;
  std::string owner_;  ///< as the lock file names this claim
  int number_ = 1;     ///< of the part
  bool kept_ = false;
};

}  // namespace oasis
