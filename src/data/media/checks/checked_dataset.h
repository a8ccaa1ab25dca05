#pragma once

#include <filesystem>
#include <string>

#include "data/clip_index.h"
#include "data/media/dataset.h"

namespace oasis::data {

/// Calls `find_dataset` and runs the checks that training needs: removes validation clips, compares
/// the content of declared pairs, and throws `oasis::Error` (usage) if sibling folders hold
/// degraded copies. Signatures are cached in `cache_folder`.
Dataset read_checked_dataset(const std::filesystem::path& source, const IndexOptions& options,
                             const std::filesystem::path& cache_folder);

/// How `Reading::checked` differs from `Reading::by_names` on a dataset; empty if it does not.
std::string describe_checked_reading(const std::filesystem::path& source, IndexOptions options,
                                     const std::filesystem::path& cache_folder);

}  // namespace oasis::data
