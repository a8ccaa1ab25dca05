#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// Moves the clips of `training` that are also in `validation`, as the same file or as the same
/// footage, to `Dataset::held_out`. If every training clip is the very file of a validation clip,
/// the user meant that, and only gets a warning.
///
/// A sample includes all namesakes and byte-for-byte copies. If the rest of it holds a validation
/// clip too, all clips are read.
void hold_out(Dataset& training, const Dataset& validation, ContentCheck check,
              Signatures& signatures);

}  // namespace oasis::data
