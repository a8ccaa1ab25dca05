#pragma once

#include "catalogue/install.h"

namespace oasis::catalogue {

/// Writes `folder`/SHA256SUMS with the hash of every file in `folder`. Hashes given in `files` were
/// verified during the download, so they are not recomputed.
void write_sums(const std::filesystem::path& folder, const std::vector<File>& files);

/// Returns the folder of a catalogue entry if it is installed with unchanged files, and otherwise
/// an empty path.
std::filesystem::path installed_intact(const Entry& entry);

}  // namespace oasis::catalogue
