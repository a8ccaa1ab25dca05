#include "train/packing/write_packed.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <vector>

#include "config/degradation_file.h"
#include "core/files/input_identity.h"
#include "core/files/output_claim.h"
#include "core/files/path_list.h"
#include "core/files/utf8_name.h"
#include "data/media/dataset_list.h"
#include "data/pack_record.h"
#include "data/packed_samples.h"
#include "degrade/options.h"
#include "degrade/read_options.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/packing/pack_warnings.h"
#include "train/run/event_file.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"
#include "trainable/saved_state.h"

namespace oasis::train {
namespace {

/// The clips and photos in their order, which decides what a sample shows.
std::string describe_clips(const TrainConfig& config) {
  std::string all;
  const data::ClipIndex index = index_training_set(config);
  for (const data::Clip& clip : index.clips) {
    all += fmt::format("{} {} {} {} {}\n", clip.path.lexically_relative(config.data.train).string(),
                       clip.width, clip.height, clip.frames, fmt::join(clip.cuts, " "));
    if (clip.lq) all += clip.lq->path.filename().string() + "\n";
  }
  return fmt::format("{} clips ({:08x})", index.clips.size(), crc32c(all));
}

/// Checks and records what the first `samples` of a pack are cut from. `adds`: some are missing.
/// `same_clips`: the stored samples were drawn from the same list of clips.
void record_sources(const std::filesystem::path& folder, const TrainConfig& config,
                    std::size_t samples, bool adds, bool same_clips) {
  // Training takes a list of clips as complete, so none is begun that would lack the earlier ones.
  if (!same_clips && data::recorded_clips(folder).empty()) return;
  std::vector<InputIdentity> inputs;
  for (const auto& shard : data::packed_shards(config.data.train)) {
    inputs.emplace_back(shard, media::is_image_file);
  }
  const auto clips = inputs.empty() ? index_training_set(config).clips : std::vector<data::Clip>();
  data::PackedClips sampled;
  data::PackedNames names;
  std::map<std::string, InputIdentity> hq_inputs;
  for (std::size_t n = 0; n < std::min(samples, clips.size()); ++n) {
    const data::Clip& clip = clips[data::clip_of_sample(n, clips.size(), config.seed)];
    const std::string path = clip.path.parent_path() / utf8_name(clip.path.filename());
    sampled.emplace(path, total_bytes(clip.path));
    names[path] = clip.relative;
    hq_inputs[path] = inputs.emplace_back(clip.path, media::is_image_file);
    if (clip.lq) inputs.emplace_back(clip.lq->path, media::is_image_file);
  }
  if (same_clips) data::require_same_inputs(folder, inputs, config.data.threads);
  if (!adds || sampled.empty()) return;
  data::PackedHashes hashes;
  for (const auto& [path, input] : hq_inputs) hashes[path] = input.content();
  data::record_clips(folder, sampled, names, hashes);
}

/// Of a file all that it says, wherever it lies.
std::string describe_degradation(const std::string& name) {
  if (degrade::is_stage(name)) return degradation_label({name, degrade::values_hash(name)});
  return name == "bicubic" ? name : config::load_degradation(name).dump();
}

data::PackSettings sample_settings(const TrainConfig& config, const data::SampleSource& source) {
  const DataConfig& data = config.data;
  const bool packed = !data::packed_shards(data.train).empty();
  const std::map<StillUse, std::string> stills = {
      {StillUse::skip, "skip"}, {StillUse::still, "still"}, {StillUse::motion, "motion"}};
  data::PackSettings settings = {
      {"seed", fmt::format("{}", config.seed)},
      {"stage", fmt::format("{}", config.stage)},
      {"degradation", describe_degradation(config.degradation)},
      {"data.train",
       packed ? fmt::format("{} packed samples", source.epoch_size()) : describe_clips(config)},
      {"data.stills", stills.at(data.stills)},
      {"data.frames", fmt::format("{}", data.frames)},
      {"data.width", fmt::format("{}", data.width)},
      {"data.height", fmt::format("{}", data.height)},
      {"data.shrink", fmt::format("{}", data.shrink)},
      {"data.margin", fmt::format("{}", data.margin)},
      {"data.extra_frames", fmt::format("{}", data.extra_frames)},
      {"data.flip", fmt::format("{}", data.flip)},
      {"data.turn", fmt::format("{}", data.turn)}};
  settings[data::kReadingSetting] = fmt::to_string(data::kClipRules);
  const data::Layout layout = config.dataset({}).layout;
  if (layout != data::Layout::files) settings[data::kLayoutSetting] = to_string(layout);
  if (!packed) settings.merge(frame_order_settings(data));
  if (config.scale != 4) settings["scale"] = fmt::format("{}", config.scale);
  return settings;
}

/// Whether the training set is given by a list with a line that names both an HQ and an LQ path.
bool is_list_of_pairs(const DataConfig& config) {
  const std::filesystem::path& list = config.train_options.list;
  if (list.empty() && (!is_path_list(config.train) || is_directory(config.train))) return false;
  const auto entries = list.empty() ? data::read_dataset_list(config.train, {})
                                    : data::read_dataset_list(list, config.train);
  return std::ranges::any_of(entries, [](const auto& entry) { return !entry.lq.empty(); });
}

/// Replaces the `settings` that an earlier release's `rules` for finding clips can explain by those
/// that the pack in `folder` has recorded. Returns whether the pack's list of clips is today's.
bool accept_earlier_rules(const std::filesystem::path& folder, const std::string& rules,
                          const DataConfig& config, data::PackSettings& settings) {
  const auto take_recorded = [&](const char* key) {
    settings[key] = data::recorded_setting(folder, key).value_or("");
    if (settings[key].empty()) settings.erase(key);
  };
  take_recorded(data::kReadingSetting);
  // Releases 0.2.0 to 0.11.0 recorded a number, and differ from today only in lists of pairs.
  if (!rules.empty() && !is_list_of_pairs(config)) return true;
  const std::string clips = settings["data.train"];
  take_recorded(data::kLayoutSetting);
  take_recorded("data.train");
  if (settings["data.train"] == clips) return true;
  log::warn(
      "{} was begun with other clips than data.train gives now: {}, not {}. If you have changed "
      "the dataset, pack it into another folder",
      folder.string(), settings["data.train"], clips);
  return false;
}

/// The settings of a pack of a program's own samples. The files behind them are unknown, so the
/// first sample's pixels stand for those, also in `identify_packed_samples`.
data::PackSettings own_sample_settings(const TrainConfig& config,
                                       const data::SampleSource& source) {
  const data::TrainingSample first = source.sample(0);
  const at::Tensor values = at::cat({first.hq.flatten(), first.lq.flatten()});
  const std::string bytes(static_cast<const char*>(values.const_data_ptr()), values.nbytes());
  data::PackSettings settings = {{"seed", fmt::format("{}", config.seed)},
                                 {"stage", fmt::format("{}", config.stage)},
                                 {"samples per epoch", fmt::format("{}", source.epoch_size())},
                                 {"first sample", fmt::format("{:08x}", crc32c(bytes))}};
  if (!config.settings.contains("degradation")) return settings;
  settings["degradation"] = describe_degradation(config.degradation);
  return settings;
}

}  // namespace

void refuse_without_resume(const std::filesystem::path& folder, const std::string& code) {
  throw Error(ExitCode::usage,
              fmt::format("{} already has samples, and OASIS cannot tell whether your {} changed "
                          "since they were made: choose another folder, or if nothing changed, "
                          "pass --resume to keep them and add the missing ones",
                          folder.string(), code));
}

void write_packed(const std::filesystem::path& folder, const TrainConfig& asked, std::int64_t count,
                  const Teacher& teacher, const std::shared_ptr<const data::SampleSource>& own,
                  bool resume) {
  constexpr std::int64_t per_shard = 64;
  TrainConfig config = asked;
  config.teacher.clear();  // of what the samples are made from
  config.sharpen.reset();  // in training, so that samples serve for any strength
  const bool taught = !asked.teacher.empty();
  if (taught && !teacher.frames_alone) {
    config.data.frames = std::max(config.data.frames, config.teacher_frames);
  }
  data::PackedWriter writer(folder, per_shard, asked.teacher);
  const OutputClaim claim(folder / "samples");
  // Returns the first sample of the next shard, from `n` on, that is complete or is not.
  const auto next_shard = [&](std::int64_t n, bool complete) {
    for (; n < count; n += per_shard) {
      const auto last = static_cast<std::uint64_t>(std::min(n + per_shard, count) - 1);
      if (writer.has(last) == complete) return n;
    }
    return count;
  };
  std::int64_t first = next_shard(0, /*complete=*/false);
  if (first >= count && data::is_unmarked_pack(folder)) {
    log::warn("{}: contains {} samples, but no record of their settings: nothing is added",
              folder.string(), count);
    return;
  }
  // Complete shards after a missing one are left alone: the last may hold more than `count`.
  const auto add_missing_shards = [&](const std::shared_ptr<const data::SampleSource>& source) {
    do {
      const std::int64_t end = next_shard(first, /*complete=*/true);
      for_each_sample(source, first, end, config.data.threads, "packing",
                      [&](data::TrainingSample sample) {
                        if (writer.has(sample.uid)) return;
                        if (taught) sample.hq = teacher.enlarge(sample.lq);
                        writer.add(sample, sample.uid);
                      });
      first = next_shard(end, /*complete=*/false);
    } while (first < count);
    writer.finish();
  };
  if (own) {
    data::require_same_settings(folder, own_sample_settings(config, *own));
    if (!resume && data::holds_shards(folder)) refuse_without_resume(folder, "dataset");
    add_missing_shards(own);
    return;
  }
  const auto rules = data::recorded_setting(folder, data::kReadingSetting);
  const bool has_earlier_rules = rules && std::atoi(rules->c_str()) < data::kClipRules;
  if (has_earlier_rules && first < count) log_warning(earlier_rules_warning(folder));
  config.data.holds_out_look_alikes = rules == "2";
  const auto source = make_source_and_size_loader(config);
  data::PackSettings settings = sample_settings(config, *source);
  if (taught) settings["teacher"] = teacher.identity;
  constexpr const char* teacher_key = "teacher's settings in model.yaml";
  const bool unrecorded = data::recorded_setting(folder, teacher_key) == "";
  if (taught && !unrecorded) settings[teacher_key] = teacher.settings.text();
  const bool same_clips =
      !has_earlier_rules || accept_earlier_rules(folder, *rules, config.data, settings);
  data::require_same_settings(folder, settings);
  if (!resume && data::holds_shards(folder) && data::packed_shards(config.data.train).empty()) {
    const auto pipeline = make_pipeline(config);
    if (pipeline && degrade::has_registered_operator(pipeline->options())) {
      refuse_without_resume(folder, "degradation operators");
    }
  }
  if (unrecorded) teacher.settings.accepts("", "pack into another folder");
  record_sources(folder, config, count, /*adds=*/first < count, same_clips);
  add_missing_shards(source);
}

}  // namespace oasis::train
