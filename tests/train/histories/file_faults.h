#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace oasis::train {

/// Is called before this thread creates, renames or deletes a file or folder. If it returns false
/// for an operation that `creates` one, that operation fails as on a full disk. Its own file
/// operations are not reported.
using FileWatcher = std::function<bool(std::string_view path, bool creates)>;

void watch_files(FileWatcher watcher);

enum class FileCall : std::uint8_t { create, write, sync, rename, exchange, remove, link };

/// The file system that this thread sees while the object exists. The thread does not sleep
/// meanwhile, so that retries take no time.
class ImitatedFileSystem {
 public:
  ImitatedFileSystem();
  ~ImitatedFileSystem();
  ImitatedFileSystem(const ImitatedFileSystem&) = delete;
  ImitatedFileSystem& operator=(const ImitatedFileSystem&) = delete;

  /// Is called before each operation, and returns the error number with which it fails, or 0. The
  /// path of a rename is its source, and that of a write is empty. Its own file operations succeed.
  std::function<int(FileCall call, std::string_view path)> refusal;
  std::optional<int> lock_error;  ///< of every `flock`; 0 grants all locks, as between machines
  std::optional<std::uint64_t> free_bytes;
  std::string mount_point;
  double slept_seconds = 0;
};

}  // namespace oasis::train
