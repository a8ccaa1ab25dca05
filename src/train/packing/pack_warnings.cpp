#include "train/packing/pack_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "data/pack_record.h"
#include "data/packed_samples.h"
#include "degrade/read_options.h"
#include "oasis/core/log.h"
#include "train/run/failure_of.h"
#include "trainable/saved_state.h"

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

void warn_of_packed_frame_order(const TrainConfig& config,
                                const std::set<std::filesystem::path>& packs, const Warn& warn) {
  for (const auto& setting : frame_order_settings(config.data)) {
    const auto other = std::ranges::find_if(packs, [&](const auto& pack) {
      bool same = false;
      failure_of([&] { same = data::recorded_setting(pack, setting.first) == setting.second; });
      return !same;
    });
    if (other == packs.end()) {
      log::info("{} was applied when the samples were packed", setting.first);
      continue;
    }
    warn(fmt::format(
        "{} has no effect on packed samples, and {} was packed without this value: pack the "
        "videos with this configuration, or train on them",
        setting.first, other->string()));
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
  const std::set<std::filesystem::path> packs = data::pack_folders(config.data.train);
  for (const std::filesystem::path& folder : packs) {
    // If the pack's recorded settings are damaged, treat them as unknown: its samples are still
    // usable.
    std::string recorded;
    failure_of([&] { recorded = data::recorded_setting(folder, "degradation").value_or(""); });
    degradations.insert(recorded);
  }
  if (degradations.size() == 1 && !degradations.contains("") &&
      !is_same_degradation(*degradations.begin(), degrade::values_hash(config.degradation))) {
    warn(
        fmt::format("degradation {} has no effect, because {} was packed with another one: pack "
                    "again with this configuration, or train on the videos",
                    config.degradation, config.data.train.string()));
  }
  warn_of_packed_frame_order(config, packs, warn);
  const double visits =
      static_cast<double>(config.steps * config.global_batch) / static_cast<double>(count);
  if (visits <= 100) return;
  warn(
      fmt::format("each of the {} packed samples will be seen {:.0f} times, so the model may "
                  "overfit: pack more with --samples, or train on the videos",
                  count, visits));
}

}  // namespace oasis::train
