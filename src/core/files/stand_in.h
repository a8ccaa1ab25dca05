#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// What lies at a path in place of the weights or images that belong there, as the end of a
/// sentence that says what to do: "is a Git LFS pointer, not the file itself; ...". Small texts
/// that Git, git-annex or a browser has left. Empty for everything else, and for what cannot be
/// read.
std::string stand_in(const std::filesystem::path& file);

}  // namespace oasis
