#pragma once

#include "catalogue/install.h"

namespace oasis::catalogue {

/// Records the hashes of all files of `folder`, from `files` where they were checked already.
void write_sums(const std::filesystem::path& folder, const std::vector<File>& files);

/// Returns the folder of an installed entry if its files are unchanged, and else an empty path.
std::filesystem::path installed_intact(const Entry& entry);

}  // namespace oasis::catalogue
