#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Reads set.json, in which `oasis-data pack --whole` lists the clips of a test set.
namespace oasis::data {

/// The video or folder of frames from which a clip of the set was made.
struct SetSource {
  std::string file_name;
  std::uintmax_t bytes = 0;  ///< `total_bytes`. Releases up to 0.15.0 recorded 0 for a folder.
  std::string hash;          ///< `InputIdentity::content`. Releases up to 0.7.0 recorded none.
};

/// Maps the file name of each clip in the folder `set` to its source. The result is empty if
/// set.json is missing, or was written by another program.
std::map<std::string, SetSource> read_set_sources(const std::filesystem::path& set);

/// Recognises the sources of test clips by their content, wherever they are now.
class SetSources {
 public:
  /// Of `clips`, only the HQ clips of packed sets have a source.
  explicit SetSources(const std::vector<std::filesystem::path>& clips);

  /// Returns the index of a clip that was made from `path`, or from the folder of the image `path`.
  /// The content is read only if it has the size or the name of a source.
  std::optional<std::size_t> made_from(const std::filesystem::path& path);

  /// Returns the index of a clip whose source has this `SetSource::hash`.
  std::optional<std::size_t> with_hash(const std::string& hash) const;

  /// Like `made_from`, for a `path` that had `bytes` and is not read. Where the set records a hash,
  /// `has_content` decides. Without that hash or that function, the name and the size decide.
  std::optional<std::size_t> made_from(
      const std::filesystem::path& path, std::uintmax_t bytes,
      const std::function<bool(const SetSource&)>& has_content) const;

 private:
  std::vector<std::size_t> candidates(const std::filesystem::path& path,
                                      std::uintmax_t bytes) const;
  std::optional<std::size_t> find_by_content(const std::filesystem::path& path) const;

  std::map<std::size_t, SetSource> sources_;  ///< by the index of the clip
  std::multimap<std::uintmax_t, std::size_t> by_bytes_;
  std::multimap<std::string, std::size_t> by_name_;  ///< the sources that have a hash
  std::map<std::string, std::size_t> by_hash_;
  std::map<std::filesystem::path, std::optional<std::size_t>> folders_of_images_;
};

}  // namespace oasis::data
