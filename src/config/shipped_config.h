#pragma once

#include <filesystem>

namespace oasis::config {

/// Returns the path of `name` in the bundled `configs/` folder, or an empty path if there is no
/// such file. The suffix ".yaml" is optional.
std::filesystem::path find_shipped_config(const std::filesystem::path& name);

}  // namespace oasis::config
