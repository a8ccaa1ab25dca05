#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/files/input_identity.h"

namespace oasis::data {

/// The settings that determine packed samples: configuration values by key, and the source data.
/// They are stored in `<folder>/samples.json`.
using PackSettings = std::map<std::string, std::string>;

/// Checks that samples may be added to `folder`, and records `settings` if it has no samples yet.
/// Throws `oasis::Error` (usage), naming the difference, if it was packed with other settings or by
/// a version that did not record them.
void require_same_settings(const std::filesystem::path& folder, PackSettings settings);

/// The key that records the dataset's `Layout`. It is omitted for `files`.
constexpr const char* kLayoutSetting = "data.layout";

/// The key that records `kClipRules`.
constexpr const char* kReadingSetting = "reading";

/// Returns the value of `key` in the folder's samples.json, or "" if the key is missing. Returns
/// nullopt if the folder has no samples or no samples.json.
std::optional<std::string> recorded_setting(const std::filesystem::path& folder,
                                            const std::string& key);

/// The clips that samples were cut from: each one's path, and its `total_bytes` or 0 if unknown.
using PackedClips = std::set<std::pair<std::string, std::uintmax_t>>;

/// Maps the path of each of those clips to its `Clip::relative`.
using PackedNames = std::map<std::string, std::string>;

/// Maps the path of each of those clips to its `InputIdentity::content`.
using PackedHashes = std::map<std::string, std::string>;

/// Adds `clips`, `names` and `hashes` to the folder's samples.json. Releases up to 0.6.0 recorded
/// no clips, those up to 0.15.0 no names, and those up to 0.16.0 no hashes.
void record_clips(const std::filesystem::path& folder, PackedClips clips, PackedNames names,
                  PackedHashes hashes);
PackedClips recorded_clips(const std::filesystem::path& folder);
PackedNames recorded_names(const std::filesystem::path& folder);
PackedHashes recorded_hashes(const std::filesystem::path& folder);

/// Records the files that samples are cut from, in the order of their first use. Throws
/// `oasis::Error` (usage) if one that is already recorded has other content.
void require_same_inputs(const std::filesystem::path& folder,
                         const std::vector<InputIdentity>& inputs, std::int64_t threads);

/// Returns the `InputIdentity::record` of each of those files. Releases up to 0.7.0 recorded none.
std::vector<std::string> recorded_inputs(const std::filesystem::path& folder);

/// Whether the folder itself holds samples. Subfolders do not count.
bool holds_shards(const std::filesystem::path& folder);

/// Whether the folder holds samples but no samples.json with their settings.
bool is_unmarked_pack(const std::filesystem::path& folder);

}  // namespace oasis::data
