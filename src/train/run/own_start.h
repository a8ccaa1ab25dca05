#pragma once

#include <filesystem>

#include "train/train_config.h"

// A run keeps its start model in `<output>/start`, so that it needs nothing of the original again.
namespace oasis::train {

/// Returns the value of the key `start`, which `config.start` is resolved from.
std::filesystem::path stated_start(const TrainConfig& config);

/// Returns the copy that the run in `output` has of the model that it knows as `name`, or an empty
/// path if it has none.
std::filesystem::path find_own_start(const std::filesystem::path& name,
                                     const std::filesystem::path& output);

/// Makes sure that the run has an intact copy of `config.start`, at `own_start_path`. Weight files
/// are hard links where the file system allows it. A run with checkpoints keeps the copy that it
/// has. Only the holder of the output's lock may call this, after `require_same_run`. Throws
/// `oasis::Error` if a file has changed since the run began, or if the folder is somebody else's.
void keep_start(const TrainConfig& config);

}  // namespace oasis::train
