#pragma once

#include "train/train_config.h"

namespace oasis::train {

/// Checks early that the start model of `config`, an OASIS model, can be trained with these
/// settings on `world` ranks. Throws the errors that building the model and its optimizer would
/// throw later. The check builds the model on the meta device, so it loads no weights.
void require_trainable_start(TrainConfig config, int world);

}  // namespace oasis::train
