#pragma once

#include "train/train_config.h"

namespace oasis::train {

/// Compares `config` with the newest checkpoint in its output folder, if there is one, and writes
/// nothing. Throws `oasis::Error` (usage) if the stage, start model or architecture differs. With
/// `reports`, logs every other changed key with its old and new value.
void require_same_run(const TrainConfig& config, bool reports);

}  // namespace oasis::train
