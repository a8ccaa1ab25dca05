#pragma once

#include <filesystem>
#include <string>
#include <utility>

namespace oasis {

/// Remembers the hashes of files in a folder of small records, so that a file is read again only
/// after its inode, size or timestamps have changed. A record that cannot be written is no error.
/// All functions return and throw as `file_hash` does.
class HashCache {
 public:
  explicit HashCache(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// Returns the remembered hash, or else reads the file and remembers its hash.
  std::string hash(const std::filesystem::path& file) const;
  /// Returns the remembered hash, or else reads the file. It writes nothing.
  std::string peek(const std::filesystem::path& file) const;
  /// Always reads the file, and remembers its hash. Unlike `hash`, this detects disk corruption.
  std::string refresh(const std::filesystem::path& file) const;

 private:
  /// Returns an empty string if no record is valid.
  std::string remembered(const std::filesystem::path& file) const;

  std::filesystem::path folder_;
};

}  // namespace oasis
