#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// Finds sibling folders that hold the same HQ clips, either identical or in another size or
/// quality.
std::vector<Finding> find_sibling_copies(const std::vector<DatasetClip>& clips, ContentCheck check,
                                         Signatures& signatures);

}  // namespace oasis::data
