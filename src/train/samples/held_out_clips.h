#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "data/clip_index.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

// Which test clips a run leaves out of training, and how it reports and remembers them.
namespace oasis::train {

/// Adds the clips of `evaluation.datasets`, and those that the run has held out before, to
/// `options`. Throws `oasis::Error` if a folder is not a test set.
data::IndexOptions with_test_clips(data::IndexOptions options, const TrainConfig& config);

/// Warns that `clips` are left out of training. If they are all clips (`is_all`), throws
/// `oasis::Error` (usage) instead.
void report_held_out(const TrainConfig& config, const std::vector<data::HeldOutClip>& clips,
                     bool is_all, const Warn& warn);

/// Reads the test clips that the run has held out so far from its newest checkpoint.
void resume_held_out(TrainConfig& config, const StoredRun& run);

/// Adds the test clips among `clips` to `config.data.held_out`, and warns of those that earlier
/// steps of the run used. They stay out for the rest of the run, even if it is resumed without its
/// `evaluation` section.
void remember_test_clips(TrainConfig& config, const std::vector<data::HeldOutClip>& clips,
                         const Warn& warn);

/// If resuming would hold out further test clips, notes in `changes`, the result of
/// `changed_keys`, that `evaluation.datasets` affects the weights.
void note_new_test_clips(TrainConfig config, const StoredRun& run, nlohmann::json& changes);

}  // namespace oasis::train
