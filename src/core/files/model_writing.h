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

/// Marks the time in which this thread writes a model, whose files can take minutes. Meanwhile,
/// `WholeFile` and `file_hash` show their progress, and `file_hash` does not read a file that one
/// of them has already seen.
class ModelWriting {
 public:
  struct Options {
    bool interruptible = false;  ///< whether they call `throw_if_interrupted`
    bool hashes_writes = true;   ///< false saves time where the hashes are not needed
  };

  explicit ModelWriting(Options options);
  ~ModelWriting();
  ModelWriting(const ModelWriting&) = delete;
  ModelWriting& operator=(const ModelWriting&) = delete;

  /// Returns the hash of a file that was seen and has not changed since, or an empty string.
  static std::string known_hash(const std::filesystem::path& file);

  /// One pass over the bytes of a file. Outside a `ModelWriting`, it only hashes what is read.
  class Pass {
   public:
    enum class Kind : std::uint8_t { read, write };

    /// `bytes` is the size of the file, or 0 if it is not known.
    Pass(Kind kind, std::filesystem::path file, std::uintmax_t bytes);

    void add(const void* bytes, std::size_t count);
    /// Call it when the file is complete. Returns its hash, which a `write` may leave empty.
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
  std::map<std::string, std::string> hashes_;  ///< by the inode, size and time of each file
};

}  // namespace oasis
