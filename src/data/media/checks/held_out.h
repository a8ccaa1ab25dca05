#pragma once

#include <filesystem>
#include <string>

#include "data/media/dataset.h"

namespace oasis::data {

/// Moves the clips of `training` that are validation or test clips of `options`, exact copies of
/// them, or the sources of a packed test set to `training.held_out`. Clips that only look alike get
/// a finding. If a set names every training file itself, as in a quick trial, it holds out nothing
/// and adds a warning. Without content checks, so does a set that was packed from all of them.
/// `source` is the path of `training`.
///
/// Even if only a sample of the clips is compared, clips with equal names and byte-for-byte copies
/// are checked.
void hold_out(Dataset& training, const std::filesystem::path& source, const IndexOptions& options,
              Signatures& signatures);

/// Returns the warning that the set of the configuration `key` consists of all training clips.
std::string names_training_clips(const std::string& key);

}  // namespace oasis::data
