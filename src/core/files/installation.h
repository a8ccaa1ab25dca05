#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Returns the folder `oasis_vsr` that pip installed, if this process runs one of its programs or
/// has loaded its library. Otherwise returns an empty path.
std::filesystem::path python_package();

/// Returns the Python interpreter of the pip installation that started this program. If there is
/// none, returns "python3", which is looked up on the PATH.
std::string python_program();

}  // namespace oasis
