#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "catalogue/settings_hash.h"
#include "data/clip_index.h"
#include "data/sample_source.h"
#include "degrade/pipeline.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

// The samples that a configuration trains on.

namespace oasis::train {

/// A model whose pictures others learn to make.
struct Teacher {
  std::string identity;       ///< its name and the hashes of its files
  bool frames_alone = false;  ///< sees each frame by itself
  /// lq `[3, T, h, w]` -> `[3, T, sh, sw]` at the scale s, both in [-1, 1] on the CPU.
  std::function<at::Tensor(const at::Tensor& lq)> enlarge;
  catalogue::SettingsHash settings = {};
};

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

/// The pipeline of `TrainConfig::degradation`; nothing for "bicubic".
std::shared_ptr<const degrade::Pipeline> make_pipeline(const TrainConfig& config);

/// Returns what checkpoints record of the degradation's values. Warns if the newest one has others.
std::uint32_t check_degradation(const TrainConfig& config, const StoredRun& run, const Warn& warn);

/// Returns `source` with its targets sharpened, if the configuration asks for that.
std::shared_ptr<const data::SampleSource> as_learnt(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config);

/// Packed samples if the folder holds them, else videos and photos degraded on the fly; HQ as the
/// configuration wants it sharpened.
std::shared_ptr<const data::SampleSource> make_source(const TrainConfig& config,
                                                      const Warn& warn = log_warning);

/// Like `make_source`, but also notes the dataset's largest frame and held-out test clips in
/// `config`, and fits `data.threads: auto` to that frame.
std::shared_ptr<const data::SampleSource> make_source_and_size_loader(
    TrainConfig& config, const Warn& warn = log_warning);

/// Calls `take` with samples first .. end - 1 in order, made ahead by `threads` threads. Shows
/// progress as `what`; throws `oasis::Error` on a signal.
void for_each_sample(std::shared_ptr<const data::SampleSource> source, std::int64_t first,
                     std::int64_t end, std::int64_t threads, const std::string& what,
                     const std::function<void(const data::TrainingSample&)>& take);

/// A contact sheet of the first `count` samples: LQ of the first, the middle and the last
/// frame, enlarged to the HQ's size, HQ of the last, origin and drawn parameters as text. PNG.
void write_contact_sheet(const std::filesystem::path& path, const data::SampleSource& source,
                         int count);

/// Throws the `oasis::Error` (usage) for a `folder` with samples that the user's `code`, such as
/// "dataset", may have made differently.
[[noreturn]] void refuse_without_resume(const std::filesystem::path& folder,
                                        const std::string& code);

/// Writes samples 0 .. count - 1 of a configuration as shards; those that are there already are
/// kept. HQ frames as they are, or, where the configuration names a teacher, what `teacher` makes
/// of the LQ ones. `oasis::Error` (usage) if the folder's samples were made otherwise
/// (`data::require_same_settings`). The samples come from `own` if that is given, and otherwise
/// from `data.train`. With `own` or a registered operator, a folder that has samples needs
/// `resume`, by which the user vouches that this code is unchanged.
void write_packed(const std::filesystem::path& folder, const TrainConfig& config,
                  std::int64_t count, const Teacher& teacher = {},
                  const std::shared_ptr<const data::SampleSource>& own = nullptr,
                  bool resume = false);

}  // namespace oasis::train
