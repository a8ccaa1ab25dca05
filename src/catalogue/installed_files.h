#pragma once

#include "catalogue/install.h"

namespace oasis::catalogue {

/// Writes `folder`/SHA256SUMS with the hash of every file in `folder`. Where `files` has a
/// published hash, which the download has already checked, that hash is used instead of reading the
/// file again.
void write_sums(const std::filesystem::path& folder, const std::vector<File>& files);

/// Returns the folder of an installed entry if its files are unchanged, and else an empty path.
std::filesystem::path installed_intact(const Entry& entry);

}  // namespace oasis::catalogue
