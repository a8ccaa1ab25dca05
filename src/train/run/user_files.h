#pragma once

#include <filesystem>

namespace oasis::train {

/// Adds everything in the model folder `old` that the trainer did not write to its replacement
/// `fresh`, by hard links where possible. A custom model (`is_custom`) names its own weight files,
/// so all that its model.yaml lists count as the trainer's. Throws if a file cannot be added.
void keep_user_files(const std::filesystem::path& old, const std::filesystem::path& fresh,
                     bool is_custom);

}  // namespace oasis::train
