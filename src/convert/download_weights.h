#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::convert {

/// Installs these entries of the catalogue and returns their folders. A misspelt name is reported
/// before anything is downloaded. All entries are tried: the last failure is thrown, and earlier
/// ones are logged.
std::vector<std::filesystem::path> install_weights(const std::vector<std::string>& names,
                                                   bool print = false);

/// Calls `install_weights` and prints the folders.
void download_weights(const std::vector<std::string>& names);

}  // namespace oasis::convert
