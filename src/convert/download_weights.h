#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::convert {

/// Installs these entries of the catalogue and returns their folders. A misspelt name is reported
/// before anything is downloaded.
std::vector<std::filesystem::path> install_weights(const std::vector<std::string>& names);

/// Calls `install_weights` and prints the folders.
void download_weights(const std::vector<std::string>& names);

}  // namespace oasis::convert
