#pragma once

#include <filesystem>
#include <string>

#include "data/clip_index.h"
#include "data/media/dataset.h"

/// Decides what the content checks may do: certainty acts, and likeness only warns.
namespace oasis::data {

/// Adds a finding for each stated pair that looks wrong, unless `oasis-data pack --whole` made it.
/// If most clearly differ, those get a `DatasetClip::mismatch` instead.
void check_stated_pairs(Dataset& dataset, ContentCheck check, Signatures& signatures);

/// Calls `find_dataset`, removes the clips that validation certainly has too, and adds the findings
/// of all checks. Signatures are cached in `cache_folder`.
Dataset read_checked_dataset(const std::filesystem::path& source, const IndexOptions& options,
                             const std::filesystem::path& cache_folder);

/// How `Reading::checked` differs from `Reading::by_names` on a dataset; empty if it does not.
std::string describe_checked_reading(const std::filesystem::path& source, IndexOptions options,
                                     const std::filesystem::path& cache_folder);

}  // namespace oasis::data
