#pragma once

#include <filesystem>

#include "train/train_config.h"
#include "trainable/run_origin.h"

// A run keeps a copy of its start model in `<output>/start`, so that it no longer depends on the
// original.
namespace oasis::train {

/// Returns the value of the key `start`, which `config.start` is resolved from.
std::filesystem::path stated_start(const TrainConfig& config);

/// Returns the path of the copy of the start model `name` that the run in `output` keeps, or an
/// empty path if there is none.
std::filesystem::path find_own_start(const std::filesystem::path& name,
                                     const std::filesystem::path& output);

/// Whether the model that the key `start` names has other weights or settings than the run began
/// with, apart from a projector's fit. If `saved` is empty, the run's copy is compared. Returns
/// nothing if either side is missing or unreadable.
std::optional<bool> has_start_changed(const TrainConfig& config, ModelIdentity saved);

/// Makes sure that the run has an intact copy of `config.start`, at `own_start_path`. Weight files
/// are hard links where the file system allows it. A run with checkpoints keeps its existing copy.
/// Only the holder of the output's lock may call this, after `require_same_run`. Throws
/// `oasis::Error` if a file has changed since the run began, or if the folder holds files that the
/// run did not create.
void keep_start(const TrainConfig& config);

}  // namespace oasis::train
