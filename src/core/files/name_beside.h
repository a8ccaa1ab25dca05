#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Appends `suffix` to the name of `path`, to name a temporary sibling such as "video.mkv.part". If
/// the result would be too long for the file system, the name is shortened to its beginning and a
/// hash.
std::filesystem::path name_beside(const std::filesystem::path& path, const std::string& suffix);

}  // namespace oasis
