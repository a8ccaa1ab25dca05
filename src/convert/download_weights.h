#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::convert {

/// Installs the catalogue entries with these names, and returns their folders. A misspelt name is
/// reported before anything is downloaded. A failed download does not stop the others: the last
/// error is thrown at the end, and earlier ones are logged.
std::vector<std::filesystem::path> install_weights(const std::vector<std::string>& names,
                                                   bool print = false);

/// Calls `install_weights` and prints the folders.
void download_weights(const std::vector<std::string>& names);

}  // namespace oasis::convert
