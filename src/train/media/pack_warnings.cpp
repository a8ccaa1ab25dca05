#include "train/media/pack_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "checkpoint/safetensors.h"
#include "core/files/input_identity.h"
#include "data/media/dataset.h"
#include "data/media/exclusion.h"
#include "data/pack_record.h"
#include "data/packed_samples.h"
#include "degrade/read_options.h"
#include "oasis/core/log.h"
#include "train/run/failure_of.h"
#include "trainable/legacy_facts.h"

namespace oasis::train {
namespace {

/// Whether samples were packed with the degradation whose settings have this `hash`. `recorded` is
/// what the pack stores about its degradation: the label of a built-in one (stage1, stage2 or
/// bicubic), or the text of a degradation file.
bool is_same_degradation(const std::string& recorded, std::uint32_t hash) {
  bool same = false;
  for (const char* name : {"stage1", "stage2", "bicubic"}) {
    same |= recorded == degradation_label({name, hash});
  }
  failure_of([&] {
    same |= degrade::values_hash(config::ConfigNode::parse(recorded, "").flattened()) == hash;
  });
  return same;
}

void warn_of_packed_clips(const TrainConfig& config, const data::PackedClips& clips,
                          const Warn& warn) {
  data::PackedClips validation;
  if (!config.data.validation.empty()) {
    const auto options = config.dataset(config.data.validation_options);
    for (const auto& clip : data::find_dataset(config.data.validation, options).clips) {
      validation.emplace(clip.hq.path.filename(), total_bytes(clip.hq.path));
      validation.emplace(clip.hq.path.filename(), 0);
    }
  }
  data::Exclusion exclusion(config.data.train_options.exclude);
  std::map<std::string, std::vector<std::string>> found;
  for (const auto& [name, bytes] : clips) {
    const std::filesystem::path path = name;
    if (validation.contains({path.filename(), bytes})) found["data.validation"].push_back(name);
    if (exclusion.covers({.path = path, .relative = name, .name = path.stem()})) {
      found["data.exclude"].push_back(name);
    }
  }
  for (const auto& [key, names] : found) {
    warn(fmt::format(
        "{} seems to have samples of {} of {}, such as {}, and they are trained on: "
        "pack again with that key set",
        config.data.train.string(), data::counted(std::ssize(names), "clip"), key, names.front()));
  }
}

void warn_of_packed_frame_order(const TrainConfig& config,
                                const std::map<std::filesystem::path, data::PackedClips>& packs,
                                const Warn& warn) {
  for (const auto& setting : frame_order_settings(config.data)) {
    const auto other = std::ranges::find_if(packs, [&](const auto& pack) {
      bool same = false;
      failure_of(
          [&] { same = data::recorded_setting(pack.first, setting.first) == setting.second; });
      return !same;
    });
    if (other == packs.end()) {
      log::info("{} was applied when the samples were packed", setting.first);
      continue;
    }
    warn(fmt::format(
        "{} has no effect on packed samples, and {} was packed without this value: pack the "
        "videos with this configuration, or train on them",
        setting.first, other->first.string()));
  }
}

}  // namespace

data::PackSettings frame_order_settings(const DataConfig& data) {
  data::PackSettings settings;
  if (!data.intervals.empty()) {
    settings["data.intervals"] = fmt::format("[{}]", fmt::join(data.intervals, ", "));
  }
  if (data.reverse) settings["data.reverse"] = "true";
  return settings;
}

std::set<std::filesystem::path> packs_with_direction(const DataConfig& data) {
  std::set<std::filesystem::path> packs;
  for (const std::filesystem::path& folder : data::pack_folders(data.train)) {
    failure_of([&] {
      const std::string text = data::recorded_setting(folder, "degradation").value_or("");
      const auto root = config::ConfigNode::parse(text, "");
      if (!root.has("degradation")) return;  // The record names a built-in degradation.
      // If reading fails, the degradation has an operator that another program registered.
      packs.insert(folder);
      if (!has_direction(degrade::read_options(root.child("degradation")))) packs.erase(folder);
    });
  }
  return packs;
}

void warn_of_packed_samples(const TrainConfig& config, std::size_t count, const Warn& warn) {
  std::set<std::string> degradations;
  std::map<std::filesystem::path, data::PackedClips> packs;
  data::PackedClips clips;
  for (const std::filesystem::path& shard : data::packed_shards(config.data.train)) {
    const std::filesystem::path folder = shard.parent_path();
    if (packs.try_emplace(folder).second) {
      // If the pack's recorded settings are damaged, treat them as unknown: its samples are still
      // usable.
      std::string recorded;
      failure_of([&] {
        recorded = data::recorded_setting(folder, "degradation").value_or("");
        packs[folder] = data::recorded_clips(folder);
      });
      degradations.insert(recorded);
      clips.insert(packs[folder].begin(), packs[folder].end());
    }
    if (!packs[folder].empty()) continue;
    for (const auto& name : legacy_packed_clips(checkpoint::read_safetensors(shard))) {
      clips.emplace(name, 0);
    }
  }
  if (degradations.size() == 1 && !degradations.contains("") &&
      !is_same_degradation(*degradations.begin(), degrade::values_hash(config.degradation))) {
    warn(
        fmt::format("degradation {} has no effect, because {} was packed with another one: pack "
                    "again with this configuration, or train on the videos",
                    config.degradation, config.data.train.string()));
  }
  warn_of_packed_frame_order(config, packs, warn);
  warn_of_packed_clips(config, clips, warn);
  const double visits =
      static_cast<double>(config.steps * config.global_batch) / static_cast<double>(count);
  if (visits <= 100) return;
  warn(
      fmt::format("each of the {} packed samples will be seen {:.0f} times, so the model may "
                  "overfit: pack more with --samples, or train on the videos",
                  count, visits));
}

}  // namespace oasis::train
