#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "core/files/sha256.h"
#include "core/progress.h"

namespace oasis {

/// A scope guard for writing a model, whose large files can take minutes. While it exists,
/// `WholeFile` and `file_hash` show their progress on this thread. They also remember each file's
/// hash, so that `file_hash` need not read a file that was just written or hashed.
class ModelWriting {
 public:
  struct Options {
    bool interruptible = false;  ///< if true, SIGINT or SIGTERM aborts a write or a hash
    /// Whether files are hashed while they are written. Turn it off to save time if their hashes
    /// are not needed.
    bool hashes_writes = true;
  };

  explicit ModelWriting(Options options);
  ~ModelWriting();
  ModelWriting(const ModelWriting&) = delete;
  ModelWriting& operator=(const ModelWriting&) = delete;

  /// Whether this thread is within such a scope.
  static bool is_open();

  /// Returns the hash of a file that was written or hashed during this thread's current
  /// `ModelWriting`. Returns an empty string if there is no such hash, or the file has changed
  /// since.
  static std::string known_hash(const std::filesystem::path& file);

  /// Hashes one file's bytes and shows progress while it is read or written. Outside a
  /// `ModelWriting` scope, no progress is shown, and only reads are hashed.
  class Pass {
   public:
    enum class Kind : std::uint8_t { read, write };

    /// `bytes` is the size of the file, or 0 if it is not known.
    Pass(Kind kind, std::filesystem::path file, std::uintmax_t bytes);

    void add(const void* bytes, std::size_t count);
    /// Call it after the file's last byte. Returns the file's hash, or an empty string for a write
    /// that was not hashed.
    std::string finish();

   private:
    ModelWriting* scope_;
    std::filesystem::path file_;
    std::uintmax_t done_ = 0;
    std::optional<Sha256> hash_;
    std::optional<Progress> progress_;
  };

 private:
  Options options_;
  ModelWriting* outer_;
  /// The hashes of the files written or read so far, keyed by inode, size and modification time.
  std::map<std::string, std::string> hashes_;
};

}  // namespace oasis
