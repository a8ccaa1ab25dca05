#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "core/files/file_hash.h"

// How stored work identifies the files and folders that it was made from. A stamp reads no content,
// and suffices where a false "changed" only repeats cheap work. Elsewhere, use `InputIdentity`.
// All of these strings are stored on disk, so their formats must not change.
namespace oasis {

/// Returns a file's size and modification time. For a folder, `hash` condenses the names, sizes and
/// times of its entries.
std::string file_stamp(const std::filesystem::path& path,
                       std::size_t (*hash)(const std::string&) = hash_text);

/// Returns the path with its stamp, as a cache key; only the path if it has no stamp.
std::string file_key(const std::filesystem::path& path);

/// Like `file_key` for a folder of `files` files, but from the folder's own time. This saves a
/// system call per file, and misses a file that is rewritten in place.
std::string shallow_folder_key(const std::filesystem::path& folder, std::int64_t files);

/// Returns the size of a file, or of the files in a folder.
std::uintmax_t total_bytes(const std::filesystem::path& path);

/// Returns the first 16 hexadecimal digits of a text's SHA-256.
std::string short_hash(const std::string& text);

/// Recognises an input by its stamp or, if that differs, by its whole content. Each is computed on
/// first use, and shared with all copies of this object. It is not thread-safe.
class InputIdentity {
 public:
  /// Selects the files of a folder that are its content.
  using Filter = bool (*)(const std::filesystem::path&);

  InputIdentity() = default;
  /// Without `hashes`, the content is never read, and only the stamp counts.
  InputIdentity(std::filesystem::path path, Filter filter, bool hashes = true);

  const std::filesystem::path& path() const { return path_; }
  const std::string& stamp() const;
  /// Returns "sha256:<hex>", or an empty string if the content cannot or may not be read, or is
  /// in other files (`is_playlist`). Throws `oasis::Error` only if the program is interrupted.
  const std::string& content() const;

  /// Returns the text to store with work on this input. `name` counts as a part of the stamp.
  std::string record(const std::string& name = "") const;
  /// Returns a `record` without the content.
  std::string stamp_record(const std::string& name) const;
  /// Whether `stored` is a `record` with this stamp.
  bool has_stamp(const std::string& stored, const std::string& name = "") const;
  /// Whether `stored` is a `record` with this stamp or this content. An equal stamp supplies
  /// `content` from the record.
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
