#pragma once

#include <filesystem>
#include <string>

#include "data/clip_index.h"
#include "data/media/dataset.h"

namespace oasis::data {

/// `find_dataset` with all that training checks: validation clips are held out, stated pairs
/// compared, and sibling folders of copies refused with an `oasis::Error` (usage). Signatures are
/// cached in `cache_folder`.
Dataset read_checked_dataset(const std::filesystem::path& source, const IndexOptions& options,
                             const std::filesystem::path& cache_folder);

/// How `Reading::checked` differs from `Reading::by_names` on a dataset; empty if it does not.
std::string describe_checked_reading(const std::filesystem::path& source, IndexOptions options,
                                     const std::filesystem::path& cache_folder);

}  // namespace oasis::data
