#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Returns the folder `oasis_vsr` that pip installed, if this process runs one of its programs or
/// has loaded its library. Otherwise returns an empty path.
std::filesystem::path python_package();

/// Returns the Python that pip installed this program for, or else "python3", to find on the PATH.
std::string python_program();

}  // namespace oasis
