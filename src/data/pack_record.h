#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>

namespace oasis::data {

/// The settings that determine packed samples: configuration values by key, and the source data.
/// They are stored in `<folder>/samples.json`.
using PackSettings = std::map<std::string, std::string>;

/// Checks that samples may be added to `folder`, and records `settings` if it has no samples yet.
/// Throws `oasis::Error` (usage), naming the difference, if it was packed with other settings or by
/// a version that did not record them.
void require_same_settings(const std::filesystem::path& folder, const PackSettings& settings);

/// The key of a layout other than `files`.
constexpr const char* kLayoutSetting = "data.layout";

/// The key of a `Reading` other than `by_names`.
constexpr const char* kReadingSetting = "reading";

/// The value of `key` in the record, or "" if it lacks it. Nothing without samples and a record.
std::optional<std::string> recorded_setting(const std::filesystem::path& folder,
                                            const std::string& key);

/// Whether the folder holds samples and does not say what they were made from.
bool is_unmarked_pack(const std::filesystem::path& folder);

}  // namespace oasis::data
