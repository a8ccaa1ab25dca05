#pragma once

#include <filesystem>
#include <map>
#include <string>

namespace oasis::data {

/// What decides packed samples: settings by the names of their keys, and what the samples are cut
/// from. `<folder>/samples.json` keeps it beside them.
using PackSettings = std::map<std::string, std::string>;

/// Lets samples be added to a folder: notes the settings where it holds none yet, and throws
/// `oasis::Error` (usage) that names what differs where it was packed otherwise, or by a version
/// that did not note it.
void require_same_settings(const std::filesystem::path& folder, const PackSettings& settings);

/// The key of a layout other than `files`.
constexpr const char* kLayoutSetting = "data.layout";

/// The key of a `Reading` other than `by_names`.
constexpr const char* kReadingSetting = "reading";

/// Whether the folder holds samples, and a record without the setting `key`.
bool predates_setting(const std::filesystem::path& folder, const std::string& key);

/// Whether the folder holds samples and does not say what they were made from.
bool is_unmarked_pack(const std::filesystem::path& folder);

}  // namespace oasis::data
