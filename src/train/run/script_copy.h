#pragma once

#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// Saves `text`, the source of the Python script that runs the training, as `<output>/script.py`.
/// If the run resumes at step N with another text, the earlier copy becomes `script-before-N.py`.
/// Does nothing if `text` is empty, or no step is left. Rank 0 calls it just before it trains.
void keep_script(const TrainConfig& config, const std::string& text);

}  // namespace oasis::train
