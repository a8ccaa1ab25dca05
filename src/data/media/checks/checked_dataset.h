#pragma once

#include <filesystem>

#include "data/clip_index.h"
#include "data/media/dataset.h"

/// Applies the content checks to a dataset. Only certain results remove or reject clips; mere
/// similarity causes a warning.
namespace oasis::data {

/// Adds a finding for each explicit pair (`DatasetClip::stated`) whose HQ and LQ do not match,
/// unless `oasis-data pack --whole` created it. If most of the checked pairs clearly differ, those
/// pairs get a `DatasetClip::mismatch` instead.
void check_stated_pairs(Dataset& dataset, ContentCheck check, Signatures& signatures);

/// Calls `find_dataset`, removes the clips that are certainly validation or test clips too, and
/// adds the findings of all checks. Signatures are cached in `cache_folder`, unless that is empty.
Dataset read_checked_dataset(const std::filesystem::path& source, const IndexOptions& options,
                             const std::filesystem::path& cache_folder);

}  // namespace oasis::data
