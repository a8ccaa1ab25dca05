#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "core/files/file_hash.h"

// Detects whether an input file or folder has changed since a result was computed from it. A
// "stamp" consists of sizes and modification times, so it needs no reading, but it changes when a
// file is merely copied or touched. Where that would repeat expensive work, use `InputIdentity`,
// which also compares the content. All of these strings are stored on disk, so their formats must
// not change.
namespace oasis {

/// Returns the stamp of a file: its size and modification time. The stamp of a folder is the number
/// of its entries and a `hash` of their names, sizes and modification times.
std::string file_stamp(const std::filesystem::path& path,
                       std::size_t (*hash)(const std::string&) = hash_text);

/// Returns a cache key made of the path and its size and modification time (for a folder, its
/// `file_stamp`). If the path is neither a file nor a folder, the key is the path alone.
std::string file_key(const std::filesystem::path& path);

/// Returns a cache key for a folder from its path, its number of `files` and the folder's own
/// modification time. Unlike `file_key`, this needs no system call per file, but the key does not
/// change when a file is rewritten in place.
std::string shallow_folder_key(const std::filesystem::path& folder, std::int64_t files);

/// Returns the size of a file, or of the files in a folder.
std::uintmax_t total_bytes(const std::filesystem::path& path);

/// Returns the first 16 hexadecimal digits of a text's SHA-256.
std::string short_hash(const std::string& text);

/// Tells whether an input file or folder is the one from which a stored result was computed. It
/// compares the stamp (size and modification time) first, and a hash of the content only if the
/// stamp differs. Both are computed on first use, and shared by all copies of this object. The
/// class is not thread-safe.
class InputIdentity {
 public:
  /// If the input is a folder, only the files that the filter accepts are hashed.
  using Filter = bool (*)(const std::filesystem::path&);

  InputIdentity() = default;
  /// If `hashes` is false, the content is never read, and only the size and modification time
  /// identify the input.
  InputIdentity(std::filesystem::path path, Filter filter, bool hashes = true);

  const std::filesystem::path& path() const { return path_; }
  const std::string& stamp() const;
  /// Returns the hash of the input's content as "sha256:<hex>". Returns an empty string if the
  /// input is unreadable, if the constructor's `hashes` was false, or if the input is a playlist,
  /// whose video is in other files. Throws `oasis::Error` only if the program is interrupted.
  const std::string& content() const;

  /// Returns "<stamp hash>/<content hash>". Store it with a result, and pass it to `matches` later
  /// to check that the input is unchanged. `name`, such as the input's path, is hashed with the
  /// stamp.
  std::string record(const std::string& name = "") const;
  /// Returns "<stamp hash>/", a hash of `name` and the input's size and modification time. Unlike
  /// `record`, it does not read the input.
  std::string stamp_record(const std::string& name) const;
  /// Whether `name` and the input's size and modification time are the same as when `record`
  /// returned `stored`. The content is not compared.
  bool has_stamp(const std::string& stored, const std::string& name = "") const;
  /// Whether the input is unchanged since `record` returned `stored`. It is if the size and
  /// modification time match, or else if the content hash does. In the first case, `content()`
  /// reuses the stored hash.
  bool matches(const std::string& stored, const std::string& name = "") const;

 private:
  struct Known {
    std::string stamp;
    std::optional<std::string> content;
  };

  std::filesystem::path path_;
  Filter filter_ = nullptr;
  std::shared_ptr<Known> known_ = std::make_shared<Known>();
};

}  // namespace oasis
