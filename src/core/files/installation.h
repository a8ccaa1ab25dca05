#pragma once

#include <filesystem>

namespace oasis {

/// Returns the folder `oasis_vsr` that pip installed, if this process runs one of its programs or
/// has loaded its library. Otherwise returns an empty path.
std::filesystem::path python_package();

}  // namespace oasis
