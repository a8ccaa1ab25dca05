#pragma once

#include <functional>
#include <string>

#include "config/config_node.h"
#include "oasis/train/trainer.h"

namespace oasis::cli {

/// What a user can do when training runs out of memory.
inline constexpr const char* kTrainMemoryHint =
    "choose a smaller batch.micro, data.frames, data.width or data.height";

/// What a Python script adds to a run, besides its `Extensions`.
struct TrainScript {
  std::string text;  ///< its source, for `train::keep_script`
  /// Prepares `Extensions::samples`. It is called once, before `Extensions::configure`, and before
  /// the run takes its lock or device, so it may fork. A launcher of ranks does not call it.
  std::function<void(const train::TrainConfig&, const config::ConfigNode& root)> open_samples;
};

/// Does the work of `train_main`, but throws errors instead of printing them.
int run_train(int argc, char** argv, const train::Extensions& extensions,
              const TrainScript& script = {});

}  // namespace oasis::cli
