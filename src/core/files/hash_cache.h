#pragma once

#include <filesystem>
#include <string>
#include <utility>

namespace oasis {

/// An on-disk cache of file hashes, with one small record per file in `folder`. A file is read
/// again only after its inode, size or timestamps have changed. A failure to write a record is
/// ignored, and with an empty `folder` nothing is cached. The functions return "sha256:<hex>", and
/// throw `oasis::Error` if the file is unreadable.
class HashCache {
 public:
  explicit HashCache(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// Returns the cached hash, or else reads the file and caches its hash. If another process is
  /// reading the file for this cache, waits for its result.
  std::string hash(const std::filesystem::path& file) const;
  /// Returns the cached hash, or else reads the file. Unlike `hash`, it never writes to the cache.
  std::string peek(const std::filesystem::path& file) const;
  /// Reads the file even if its hash is cached, and caches the result. Unlike `hash`, this notices
  /// disk corruption, which changes no timestamp.
  std::string refresh(const std::filesystem::path& file) const;

 private:
  /// Returns the cached hash, or an empty string if there is none or the file has changed.
  std::string remembered(const std::filesystem::path& file) const;

  std::filesystem::path folder_;
};

/// Returns the user's cache of the hashes of weight files, which lies beside the installed models.
HashCache known_hashes();

}  // namespace oasis
