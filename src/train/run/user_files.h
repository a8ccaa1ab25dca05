#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::train {

/// Adds everything in the model folder `old` that the trainer did not write to its replacement
/// `fresh`, by hard links where possible. The files named in `own` count as the trainer's.
/// Throws if a file cannot be added.
void keep_user_files(const std::filesystem::path& old, const std::filesystem::path& fresh,
                     const std::vector<std::string>& own);

}  // namespace oasis::train
