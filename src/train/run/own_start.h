#pragma once

#include <filesystem>

#include "train/train_config.h"
#include "trainable/run_origin.h"
#include "trainable/stored_run.h"

// A run keeps a copy of its start model in `<output>/start`, so that it no longer depends on the
// original.
namespace oasis::train {

/// Returns the value of the key `start` as written in the configuration. `config.start` is the path
/// that this value was resolved to.
std::filesystem::path stated_start(const TrainConfig& config);

/// Returns the path of the copy of the start model `name` that the run in `output` keeps, or an
/// empty path if there is none.
std::filesystem::path find_own_start(const std::filesystem::path& name,
                                     const std::filesystem::path& output);

/// Whether the weights or settings of the original start model have changed since the run began.
/// Refitting its projector does not count. The model is compared with the hashes `saved` in a
/// checkpoint or, if there are none, with the run's copy. Returns nothing if either is unreadable.
std::optional<bool> has_start_changed(const TrainConfig& config, ModelIdentity saved);

/// Makes sure that the run has an intact copy of the start model `config.start` in
/// `<output>/start`. Weight files are hard-linked where the file system allows it, and a run with
/// checkpoints keeps its existing copy. Call this only while holding the `OutputLock`, and after
/// `require_same_run`. Throws `oasis::Error` if a weight file has changed since the run began, or
/// if the folder holds files that the run did not create.
void keep_start(const TrainConfig& config, const StoredRun& run);

}  // namespace oasis::train
