#include "train/samples/training_samples.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <opencv2/imgproc.hpp>
#include <set>
#include <sstream>
#include <vector>

#include "config/degradation_file.h"
#include "core/files/input_identity.h"
#include "core/files/output_claim.h"
#include "core/files/utf8_name.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/progress.h"
#include "core/threads.h"
#include "data/media/checks/checked_dataset.h"
#include "data/pack_record.h"
#include "data/packed_samples.h"
#include "data/sample_loader.h"
#include "data/sharpen.h"
#include "data/video_source.h"
#include "degrade/options.h"
#include "degrade/read_options.h"
#include "media/file_kind.h"
#include "media/image/image_bytes.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "routing/media/pictures.h"
#include "train/loader_plan.h"
#include "train/packing/pack_warnings.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/event_file.h"
#include "train/sample_draws.h"
#include "train/samples/data_identity.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/held_out_packs.h"
#include "trainable/saved_state.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

cv::Mat text_panel(const data::TrainingSample& sample, int height) {
  constexpr int width = 800, line_height = 16;
  cv::Mat panel(height, width, CV_8UC3, cv::Scalar(250, 250, 250));
  std::istringstream lines(sample.origin + "\n" + sample.degradation);
  int y = line_height;
  for (std::string line; std::getline(lines, line) && y < height; y += line_height) {
    cv::putText(panel, line, {6, y}, cv::FONT_HERSHEY_SIMPLEX, 0.38, {40, 40, 40}, 1, cv::LINE_AA);
  }
  return panel;
}

data::IndexOptions training_indexing(const TrainConfig& config) {
  data::IndexOptions options;
  options.least_width = static_cast<int>(config.data.width);
  options.least_height = static_cast<int>(config.data.height);
  options.least_frames = std::max<std::int64_t>(options.least_frames, config.data.frames);
  options.stills = config.data.stills != StillUse::skip;
  options.shared = true;
  options.pass_hdr = config.data.pass_hdr;
  options.threads = static_cast<int>(config.data.threads);
  options.dataset = config.dataset(config.data.train_options);
  options.validation = config.data.validation;
  options.validation_options = config.dataset(config.data.validation_options);
  return options;
}

void log_index(const TrainConfig& config, const data::ClipIndex& index, const Warn& warn) {
  report_warnings(index, warn, "data.train", config.data.train_options.exclude);
  report_held_out(config, index.held_out, index.clips.empty() && index.problems.empty(), warn);
  constexpr std::size_t shown = 10;
  for (std::size_t i = 0; i < std::min(shown, index.problems.size()); ++i) {
    const auto& problem = index.problems[i];
    log::warn("skipped: {}: {} ({})", problem.path.string(), data::to_string(problem.kind),
              problem.detail);
  }
  advise_on_hdr(index);
  std::string rest;
  const auto deinterlaced = std::ranges::count_if(index.clips, &data::Clip::deinterlace);
  if (deinterlaced > 0) rest += fmt::format("; {} deinterlaced", deinterlaced);
  if (index.skipped_photos > 0) rest += "; photos are skipped by data.stills: skip";
  if (std::ranges::any_of(index.clips, [](const auto& clip) { return clip.lq != nullptr; })) {
    rest += "; pairs are not degraded";
  }
  if (index.problems.size() > shown) rest += "; oasis-data check lists them all";
  if (index.sampled) rest += "; a sample was checked by content, and oasis-data check reads all";
  log::info("found {} in {}: {} clips to train on, {} skipped{}", index.summary,
            config.data.train.string(), index.clips.size(), index.problems.size(), rest);
  data::require_matching_pairs(index);
  const std::string fitting = fitting_settings(index);
  if (index.clips.empty() && !fitting.empty()) {
    throw Error(ExitCode::usage, fmt::format("{}: no clip can be used for training; {}",
                                             config.data.train.string(), fitting));
  }
  if (!fitting.empty()) log::info("{}", fitting);
}

/// Warns if no sample can have another interval, or a direction.
void warn_of_unused_frame_order(const DataConfig& data, const data::ClipIndex& index,
                                const Warn& warn) {
  std::int64_t longest = 1;
  for (const data::Clip& clip : index.clips) {
    for (const auto& scene : data::scenes_of(clip)) longest = std::max(longest, scene.second);
  }
  if (data.frames == 1 || longest == 1) {
    for (const auto& setting : frame_order_settings(data)) {
      warn(fmt::format("{} has no use with photos or with data.frames: 1", setting.first));
    }
    return;
  }
  for (const std::int64_t interval : std::set(data.intervals.begin(), data.intervals.end())) {
    const std::int64_t needed = (data.frames - 1) * interval + 1;
    if (interval == 1 || needed <= longest) continue;
    warn(fmt::format(
        "data.intervals: {} is never used, because it needs a scene of {} frames and the longest "
        "has {}",
        interval, needed, longest));
  }
}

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

/// Replaces the `settings` that depend on the rules for finding clips by those that the pack in
/// `folder` has recorded, so that other rules do not count as a change.
void take_recorded_clips(const std::filesystem::path& folder, data::PackSettings& settings) {
  for (const char* key : {data::kReadingSetting, data::kLayoutSetting, "data.train"}) {
    settings[key] = data::recorded_setting(folder, key).value_or("");
    if (settings[key].empty()) settings.erase(key);
  }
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

std::shared_ptr<const data::SampleSource> as_learnt(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config) {
  if (!config.sharpen || !config.teacher.empty()) return source;
  return std::make_shared<data::SharpenedSource>(
      std::move(source), *config.sharpen,
      [config](std::uint64_t sample) { return is_drawn_clean(config, sample); });
}

data::ClipIndex index_training_set(const TrainConfig& config) {
  std::filesystem::create_directories(config.output);
  return data::index_clips(config.data.train, with_test_clips(training_indexing(config), config),
                           config.output / "index.json");
}

std::vector<data::HeldOutClip> find_held_out(const TrainConfig& config) {
  if (!data::packed_shards(config.data.train).empty()) {
    return hold_out_of_packs(config, [](const std::string&) {}).clips;
  }
  return data::read_checked_dataset(config.data.train,
                                    with_test_clips(training_indexing(config), config), {})
      .held_out;
}

std::string fitting_settings(const data::ClipIndex& index) {
  const auto [frames, width, height] = index.fitting;
  std::string settings;
  if (frames > 0) settings += fmt::format(" --set data.frames={}", (frames - 1) / 4 * 4 + 1);
  if (width > 0) settings += fmt::format(" --set data.width={}", width / 16 * 16);
  if (height > 0) settings += fmt::format(" --set data.height={}", height / 16 * 16);
  if (!settings.empty()) return "the clips that are too short or too small would fit" + settings;
  if (!index.clips.empty() || index.skipped_photos == 0) return {};
  return "to use its photos, pass --set data.stills=motion, or --set data.layout=frames if they "
         "are "
         "the frames of videos";
}

void advise_on_hdr(const data::ClipIndex& index) {
  const auto count =
      std::ranges::count(index.problems, data::ClipProblem::Kind::hdr, &data::ClipProblem::kind);
  if (count == 0) return;
  log::warn("{} skipped: --set data.hdr=pass uses PQ and HLG clips without conversion",
            data::counted(count, "HDR clip"));
}

std::string earlier_rules_warning(const std::filesystem::path& folder) {
  return fmt::format(
      "{} was begun by an earlier release. It keeps all that it has, and continues with today's "
      "rules for finding and pairing clips, which may give other samples. To adjust them, set "
      "data.layout or data.check_content",
      folder.string());
}

void report_warnings(const data::ClipIndex& index, const Warn& warn, const std::string& key,
                     const std::vector<std::string>& exclude) {
  constexpr std::size_t shown = 10;
  const std::size_t count = index.warnings.size();
  for (std::size_t i = 0; i < std::min(shown, count); ++i) warn(index.warnings[i]);
  if (count > shown)
    warn(fmt::format("{} more warnings, which oasis-data check lists", count - shown));
  for (const auto& text : data::summarise(index.findings, /*all=*/false, key, exclude)) warn(text);
}

std::shared_ptr<const degrade::Pipeline> make_pipeline(const TrainConfig& config) {
  const std::string& name = config.degradation;
  if (name == "bicubic") return nullptr;
  degrade::DegradationOptions options = degrade::named_options(name);
  // The stages state the default scale, and serve models of any scale.
  if (options.scale != degrade::DegradationOptions().scale && options.scale != config.scale) {
    throw Error(
        ExitCode::usage,
        fmt::format("degradation {} has scale {}, but the model is x{}: remove its key scale", name,
                    options.scale, config.scale));
  }
  options.scale = config.scale;
  return std::make_shared<degrade::Pipeline>(std::move(options));
}

std::uint32_t check_degradation(const TrainConfig& config, const StoredRun& run, const Warn& warn) {
  const std::string& name = config.degradation;
  const std::uint32_t now = degrade::values_hash(name);
  const std::optional<TrainingState>& saved = run.state;
  if (!saved) return now;
  const DegradationRecord& before = saved->degradation;
  if (before.name == name && before.values_hash != 0 && before.values_hash != now) {
    warn(fmt::format("degradation {} has changed since step {}: using its new values", name,
                     saved->step));
  }
  return now;
}

std::shared_ptr<const data::SampleSource> make_source(const TrainConfig& config, const Warn& warn) {
  TrainConfig sized = config;
  return make_source_and_size_loader(sized, warn);
}

std::shared_ptr<const data::SampleSource> make_source_and_size_loader(TrainConfig& config,
                                                                      const Warn& warn) {
  const DataConfig& data = config.data;
  if (!data::packed_shards(data.train).empty()) {
    data::PackedOptions options{data.frames,    data.width,   data.height,
                                data.flip,      data.turn,    config.seed,
                                config.teacher, config.scale, packs_with_direction(data)};
    const HeldOutOfPacks held_out = hold_out_of_packs(config, warn);
    report_held_out(config, held_out.clips, held_out.is_all, warn);
    remember_test_clips(config, held_out.clips, warn);
    for (const data::HeldOutClip& clip : held_out.clips) options.left_out.insert(clip.path);
    auto packed = std::make_shared<data::PackedSource>(data.train, options);
    config.data.identity = identify_packed_samples(data.train);
    log::info("{} packed samples", packed->epoch_size());
    warn_of_packed_samples(config, packed->epoch_size(), warn);
    return as_learnt(std::move(packed), config);
  }
  // An invalid degradation is refused before the clips are indexed, which can take long.
  auto pipeline = make_pipeline(config);
  data::ClipIndex index = index_training_set(config);
  log_index(config, index, warn);
  config.data.identity = identify_clips(index.clips);
  remember_test_clips(config, index.held_out, warn);
  if (!index.clips.empty()) warn_of_unused_frame_order(data, index, warn);
  for (const data::Clip& clip : index.clips) {
    config.data.largest_frame =
        std::max(data.largest_frame, std::int64_t{clip.width} * clip.height);
  }
  size_loader(config, cpu_count(), available_memory() / 2);
  data::VideoSource::Options options;
  options.crop = data;
  options.seed = config.seed;
  options.stage = config.stage;
  options.scale = config.scale;
  options.still_motion = data.stills == StillUse::motion;
  return as_learnt(
      std::make_shared<data::VideoSource>(std::move(index), options, std::move(pipeline)),
      config);
}

void for_each_sample(std::shared_ptr<const data::SampleSource> source, std::int64_t first,
                     std::int64_t end, std::int64_t threads, const std::string& what,
                     const std::function<void(const data::TrainingSample&)>& take) {
  const std::int64_t ahead = 2 * std::max(threads, source->workers().value_or(0));
  data::SampleLoader loader(
      std::move(source), [first](std::uint64_t n) { return static_cast<std::uint64_t>(first) + n; },
      {threads, ahead});
  Progress progress(what, "samples", end, first);
  for (std::int64_t n = first; n < end; ++n) {
    throw_if_interrupted();
    take(loader.next());
    progress.update(n + 1);
  }
  progress.finish();
}

void write_contact_sheet(const std::filesystem::path& path, const data::SampleSource& source,
                         int count) {
  std::vector<cv::Mat> rows(static_cast<std::size_t>(count));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    throw_if_interrupted();
    const data::TrainingSample sample = source.sample(i);
    const std::int64_t last = sample.hq.size(1) - 1;
    const cv::Mat hq = routing::picture_of(sample.hq, last);
    std::vector<cv::Mat> row;
    for (const std::int64_t t : std::set<std::int64_t>{0, last / 2, last}) {
      cv::resize(routing::picture_of(sample.lq, t), row.emplace_back(), hq.size(), 0, 0,
                 cv::INTER_NEAREST);
    }
    row.push_back(hq);
    row.push_back(text_panel(sample, hq.rows));
    cv::hconcat(row, rows[i]);
  }
  // A program's own samples may differ in size.
  const int width = std::ranges::max(rows, {}, &cv::Mat::cols).cols;
  for (cv::Mat& row : rows) {
    cv::copyMakeBorder(row, row, 0, 0, 0, width - row.cols, cv::BORDER_REPLICATE);
  }
  cv::Mat sheet;
  cv::vconcat(rows, sheet);
  media::write_png(path, sheet);
}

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
      !has_earlier_rules || data::recorded_setting(folder, "data.train") == settings["data.train"];
  if (has_earlier_rules) take_recorded_clips(folder, settings);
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
