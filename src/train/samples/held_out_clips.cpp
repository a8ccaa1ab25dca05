#include "train/samples/held_out_clips.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "core/quiet_work.h"
#include "core/short_list.h"
#include "data/media/clip_search.h"
#include "data/packed_samples.h"
#include "eval/sets/test_set.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "train/samples/training_index.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kClipsShown = 10;

/// Returns the clips that a test clip would be in a training set of this `layout`, which may read
/// the frames of a folder as photos, or photos as frames.
std::vector<fs::path> as_training_clips(const fs::path& path, data::Layout layout) {
  if (layout == data::Layout::frames) {
    return {media::is_image_file(path) ? path.parent_path() : path};
  }
  if (!is_directory(path)) return {path};
  std::vector<fs::path> images = data::images_of(data::clip_at(path, {}));
  const bool is_split = layout == data::Layout::photos || layout == data::Layout::files;
  return is_split || images.size() == 1 ? images : std::vector{path};
}

std::vector<eval::TestSet> list_test_sets(const EvaluationConfig& evaluation) {
  const QuietWork quiet;  // The evaluation reports on its sets itself.
  return eval::find_test_sets(evaluation.datasets, /*check_content=*/false,
                              {.datasets = data::kTestSetsKey});
}

}  // namespace

data::IndexOptions with_test_clips(data::IndexOptions options, const TrainConfig& config) {
  for (const auto& [name, step] : config.data.held_out) options.earlier_test_clips.insert(name);
  if (!config.evaluation) return options;
  std::set<fs::path> clips;
  for (const eval::TestSet& set : list_test_sets(*config.evaluation)) {
    for (const eval::ClipPair& pair : set.clips) {
      for (const fs::path& path : {pair.reference, pair.input}) {
        if (path.empty()) continue;
        for (const fs::path& clip : as_training_clips(path, config.dataset({}).layout)) {
          clips.insert(clip);
        }
      }
    }
  }
  options.test_clips.assign(clips.begin(), clips.end());
  return options;
}

void report_held_out(const TrainConfig& config, const std::vector<data::HeldOutClip>& clips,
                     bool is_all, const Warn& warn) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [path, twin, key] : clips) {
    const bool has_other_name = !twin.empty() && twin != path;
    by_reason[key + (twin.empty() ? " had them earlier in this run" : " has them")].push_back(
        path.string() + (has_other_name ? fmt::format(" (as {})", twin.string()) : ""));
  }
  for (const auto& [reason, names] : by_reason) {
    warn(fmt::format("{} left out of training, since {}: {}",
                     data::counted(std::ssize(names), "clip"), reason,
                     short_list(names, kClipsShown)));
  }
  if (!is_all || clips.empty()) return;
  const bool key_helps =
      config.data.check_content &&
      (data::packed_shards(config.data.train).empty() ||
       std::ranges::all_of(clips, [](const auto& clip) { return clip.key == data::kTestSetsKey; }));
  throw Error(ExitCode::usage,
              fmt::format("{}: all clips are left out of training. Validate and test on other "
                          "footage{}",
                          config.data.train.string(),
                          key_helps ? ", or set data.check_content=false" : ""));
}

void resume_held_out(TrainConfig& config, const StoredRun& run) {
  if (!run.state) return;
  config.data.held_out = run.state->held_out;
  config.data.resumed_step = run.state->step;
}

void remember_test_clips(TrainConfig& config, const std::vector<data::HeldOutClip>& clips,
                         const Warn& warn) {
  DataConfig& data = config.data;
  for (const data::HeldOutClip& clip : clips) {
    if (clip.key != data::kTestSetsKey) continue;
    data.held_out.try_emplace(data::name_in_dataset(clip.path, data.train), data.resumed_step);
  }
  std::map<std::int64_t, std::vector<std::string>> by_step;
  for (const auto& [name, step] : data.held_out) {
    if (step > 0) by_step[step].push_back(name);
  }
  for (const auto& [step, names] : by_step) {
    warn(fmt::format(
        "test clips are left out only after step {}, which affects the weights: {}. Unless they "
        "were added to data.train since, earlier steps used them, and their scores are optimistic. "
        "For scores to publish, train from scratch",
        step, short_list(names, kClipsShown)));
  }
}

void note_new_test_clips(TrainConfig config, const StoredRun& run, nlohmann::json& changes) {
  resume_held_out(config, run);
  const std::size_t before = config.data.held_out.size();
  remember_test_clips(config, find_held_out(config), log_warning);
  if (config.data.held_out.size() == before) return;
  for (nlohmann::json& change : changes) {
    if (change["key"] != data::kTestSetsKey) continue;
    change["affects_weights"] = true;
    return;
  }
  const std::string sets = config.settings.at(data::kTestSetsKey).value;
  changes.push_back(
      {{"key", data::kTestSetsKey}, {"before", sets}, {"now", sets}, {"affects_weights", true}});
}

}  // namespace oasis::train
