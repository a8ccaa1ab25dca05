#include "train/samples/training_samples.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/interrupt.h"
#include "core/memory.h"
#include "core/progress.h"
#include "core/threads.h"
#include "data/packed_samples.h"
#include "data/sample_loader.h"
#include "data/sharpen.h"
#include "data/video_source.h"
#include "degrade/options.h"
#include "degrade/read_options.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/loader_plan.h"
#include "train/packing/pack_warnings.h"
#include "train/sample_draws.h"
#include "train/samples/data_identity.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/held_out_packs.h"
#include "train/samples/training_index.h"
#include "trainable/saved_state.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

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

}  // namespace

std::shared_ptr<const data::SampleSource> as_learnt(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config) {
  if (!config.sharpen || !config.teacher.empty()) return source;
  return std::make_shared<data::SharpenedSource>(
      std::move(source), *config.sharpen,
      [config](std::uint64_t sample) { return is_drawn_clean(config, sample); });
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

}  // namespace oasis::train
