#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Detects a placeholder where weights or an image should be: a Git LFS or git-annex pointer, or a
/// saved web page. Returns the text to print after the path, such as "is a Git LFS pointer, not the
/// file itself; ...". Returns an empty string for other files and unreadable ones.
std::string stand_in(const std::filesystem::path& file);

}  // namespace oasis
