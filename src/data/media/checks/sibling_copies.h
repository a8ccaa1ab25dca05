#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// Sibling folders whose HQ clips look alike: identical, or in another size or quality.
std::vector<Finding> find_sibling_copies(const std::vector<DatasetClip>& clips, ContentCheck check,
                                         Signatures& signatures);

}  // namespace oasis::data
