#pragma once

#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// Saves `text`, the source of the Python script that runs the training, as `<output>/script.py`.
/// If the run begins or resumes at step N, a file with another text becomes `script-before-N.py`.
/// Writes nothing if `text` is empty, or no step is left. Rank 0 calls it just before it trains.
void keep_script(const TrainConfig& config, const std::string& text);

}  // namespace oasis::train
