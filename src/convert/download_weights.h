#pragma once

#include <string>
#include <vector>

namespace oasis::convert {

/// Installs these entries of the catalogue and prints their folders. A misspelt name is reported
/// before anything is downloaded.
void download_weights(const std::vector<std::string>& names);

}  // namespace oasis::convert
