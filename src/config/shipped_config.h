#pragma once

#include <filesystem>

namespace oasis::config {

/// The file in the bundled `configs/` folder that `name` means, with or without ".yaml". Empty if
/// there is none.
std::filesystem::path find_shipped_config(const std::filesystem::path& name);

}  // namespace oasis::config
