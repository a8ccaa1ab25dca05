#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Converts text to a path, expanding a leading `~` or `~/` to the home folder. Throws
/// `oasis::Error` (usage) if there is a `~` to expand and HOME is not set.
std::filesystem::path path_from(const std::string& text);

/// Returns `text` with `~` for the home folder at the start of each path.
std::string with_tilde(std::string text);

/// Returns the path as it would be typed in a shell: quoted if it contains special characters.
std::string as_typed(const std::filesystem::path& path);

}  // namespace oasis
