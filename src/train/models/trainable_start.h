#pragma once

#include "train/train_config.h"

namespace oasis::train {

/// Throws what building the OASIS model of `config` and its optimizer on `world` ranks would throw
/// for its keys or its start model. It builds the model on the meta device, so it neither loads nor
/// changes weights.
void require_trainable_start(TrainConfig config, int world);

}  // namespace oasis::train
