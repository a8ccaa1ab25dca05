#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "data/clip_index.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"

// Indexes a configuration's training clips, and reports what was found.

namespace oasis::train {

/// The index of `data.train` without the validation and test clips, kept in `<output>/index.json`.
data::ClipIndex index_training_set(const TrainConfig& config);

/// Returns the clips that `make_source` would leave out, without indexing `data.train`.
std::vector<data::HeldOutClip> find_held_out(const TrainConfig& config);

/// Which settings would fit the clips that are too short or too small; empty if there are none.
std::string fitting_settings(const data::ClipIndex& index);

/// If clips were skipped because they are HDR, warns and names the key that admits them.
void advise_on_hdr(const data::ClipIndex& index);

/// Returns the warning for a run, pack or test set that was begun before `data::kClipRules`.
std::string earlier_rules_warning(const std::filesystem::path& folder);

/// Gives `warn` the first ten of `ClipIndex::warnings`, a count of the rest, and the summary of its
/// findings. `key` and `exclude` are those of `data::summarise`.
void report_warnings(const data::ClipIndex& index, const Warn& warn,
                     const std::string& key = "data.train",
                     const std::vector<std::string>& exclude = {});

/// Logs which clips of `data.train` are used, skipped and held out. Throws `oasis::Error` (usage)
/// if pairs do not match, if all clips are held out, or if only other settings would leave a clip.
void log_index(const TrainConfig& config, const data::ClipIndex& index, const Warn& warn);

}  // namespace oasis::train
