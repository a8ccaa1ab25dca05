#pragma once

#include "oasis/train/trainer.h"

namespace oasis::cli {

/// What a user can do when training runs out of memory.
inline constexpr const char* kTrainMemoryHint =
    "choose a smaller batch.micro, data.frames, data.width or data.height";

/// Does the work of `train_main`, but throws errors instead of printing them.
int run_train(int argc, char** argv, const train::Extensions& extensions);

}  // namespace oasis::cli
