#pragma once

#include <string>

#include "data/media/dataset.h"

namespace oasis::data {

/// Throws `oasis::Error` (usage) if the HQ clips of one folder are those of a sibling folder in
/// another size or quality. Identical copies get a warning. `key` is the configuration key of the
/// dataset, for the advice.
void refuse_sibling_copies(Dataset& dataset, const std::string& key, ContentCheck check,
                           Signatures& signatures);

}  // namespace oasis::data
