#include "train/start_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "config/degradation_file.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/threads.h"
#include "data/packed_samples.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/distributed/rank_device.h"
#include "train/evaluation/run_evaluation.h"
#include "train/evaluation/validation_clips.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/loop/training_loop.h"
#include "train/precision.h"
#include "train/preparation/start_folder.h"
#include "train/run/finished_run.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"
#include "train/start_model.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

/// Warns if the run found its clips by an earlier release's rules, and keeps what they held out.
void resume_clip_rules(TrainConfig& config, const StoredRun& run, const Warn& warn) {
  const std::optional<TrainingState>& saved = run.state;
  if (!saved) return;
  config.data.holds_out_look_alikes = saved->holds_out_look_alikes;
  if (saved->reading < data::kClipRules && saved->step < config.steps) {
    warn(earlier_rules_warning(config.output));
  }
}

void warn_of_idle_steps(const TrainConfig& config, const Warn& warn) {
  if (config.optimizer.next_model_step(0) >= config.steps) {
    warn(fmt::format(
        "this run will not change the model: its first update is in step {}, but train.steps is "
        "{}. Raise train.steps, or lower optimizer.critic_updates",
        config.optimizer.next_model_step(0) + 1, config.steps));
  }
  const RateSchedule& rate = config.optimizer.rate;
  const std::int64_t decayed = std::max(rate.total_steps, rate.warmup_steps + 1);
  if (config.steps > decayed && rate.decays() && rate.min_rate == 0) {
    warn(fmt::format(
        "the learning rate is 0 after step {}, so the later steps up to {} (train.steps) train "
        "nothing. Raise or remove optimizer.schedule_steps, which is {}",
        decayed, config.steps, rate.total_steps));
  }
}

/// Notes the workers that `source` has started, and prefetches enough samples to keep them busy.
void adopt_workers(TrainConfig& config, const data::SampleSource& source, const Warn& warn) {
  DataConfig& data = config.data;
  data.reads_items = source.workers().has_value();
  if (!data.reads_items && (data.automatic_workers || data.workers > 0)) {
    warn(
        "data.workers is ignored: it counts the processes that read a Python dataset, and this "
        "run has none. Set data.threads instead");
  }
  data.workers = source.workers().value_or(0);
  if (data.reads_items) size_loader(config, cpu_count(), available_memory() / 2);
}

Trainer make_trainer(RunSession& session, const StartOptions& options,
                     const Extensions& extensions) {
  const TrainConfig& config = session.config;
  const StoredRun& stored = session.stored;
  const Placement& placement = session.placement;
  RankGroup& ranks = session.ranks;
  const bool dry_run = options.dry_run;
  if (!config.teacher.empty() && data::packed_shards(config.data.train).empty()) {
    throw Error(ExitCode::usage,
                "training with a teacher requires packed samples: run oasis-data pack FOLDER with "
                "this configuration, then train with data.train=FOLDER");
  }
  require_divisible_batch(config, placement.world);
  if (!dry_run) require_same_run(config, stored, /*reports=*/placement.rank == 0);
  // The index is made once, and before a device is touched.
  std::shared_ptr<const data::SampleSource> source;
  TrainConfig prepared = config;
  const Warn ignore = [](const std::string&) {};
  Warn warn = ignore;
  if (placement.rank == 0) warn = dry_run ? log_warning : keep_warnings(config.output);
  std::shared_ptr<RunEvaluation> evaluation;
  ranks.rank_0_first([&] {
    if (config.evaluation) {
      evaluation = std::make_shared<RunEvaluation>(config, stored, ranks.host_collectives());
    }
    resume_clip_rules(prepared, stored, warn);
    resume_held_out(prepared, stored);
    prepared.degradation_hash = check_degradation(config, stored, warn);
    prepared.degradation_settings = config::degradation_settings(config.degradation);
    source = source_of(prepared, extensions, warn);
  });
  prepared.data.packed = !data::packed_shards(config.data.train).empty();
  if (config.data.repeats > 1 && !source->can_repeat()) {
    warn(
        "data.repeats cannot help, and is ignored: it needs videos or photos that are degraded in "
        "blocks "
        "larger than the crop (data.margin, data.extra_frames), not pairs or packed samples");
    prepared.data.repeats = 1;
  }
  adopt_workers(prepared, *source, warn);
  warn_of_idle_steps(config, warn);
  const c10::Device device = device_of_rank(options.device, placement);
  if (!dry_run) keep_finished_settings(prepared, stored);
  prepared.precision = training_precision(prepared, stored, device);
  set_tf32_for(prepared.precision);
  if (placement.rank == 0) describe_precision(config, prepared.precision, device);
  config.kind->check(prepared, device, placement.world);
  if (evaluation) evaluation->prepare(prepared, device, placement.world);
  Validation validation;
  if (!dry_run) {
    const auto fit = [&](const TrainConfig& run, std::int64_t samples) {
      return fit_projector(run, source, samples, device);
    };
    const auto route_heads = [&](const TrainConfig& run, std::int64_t samples) {
      return prepare_head_map(run, stored, source, samples, device, placement.rank == 0, warn);
    };
    std::filesystem::path start;
    // This can take longer than NCCL waits for a connection, so the other ranks must wait here.
    ranks.rank_0_first([&] {
      start = config.kind->prepare_start(
          prepared,
          {stored, fit, route_heads, warn, options.advises ? warn : ignore, placement.rank == 0});
      // Only a new run scores its start model.
      if (!CheckpointFolder(config.output).steps().empty()) start.clear();
      validation = make_validation(prepared, device, placement.rank, warn, start);
    });
    if (evaluation) evaluation->score_start(start);
  } else if (config.head_map == "start" && !describe_start(config).head_map) {
    prepared.head_map = "all_global";  // the map that training will find costs less
  }
  return {stored,     std::move(prepared),       std::move(source),
          device,     ranks.collectives(device), std::move(validation),
          extensions, std::move(evaluation)};
}

}  // namespace

Trainer start_run(RunSession& session, const StartOptions& options, const Extensions& extensions) {
  TrainConfig& config = session.config;
  refuse_output_among_data(config);
  session.open_output(options.dry_run);
  if (session.leads() && !options.dry_run) {
    refuse_foreign_folders(config);
    refuse_finished_model(config.output);
  }
  if (options.check) options.check();
  if (!options.dry_run) {
    keep_stored_checkpoints(config, session.stored, options.overrides, session.leads());
  }
  return make_trainer(session, options, extensions);
}

Trainer::Trainer(const std::filesystem::path& config, const std::vector<std::string>& overrides,
                 const std::string& device, const Extensions& extensions)
    : session_(std::make_unique<RunSession>(
          load_config_of_rank(config, overrides, device, extensions))) {
  session_->ranks.run([&] {
    loop_ = start_run(*session_, {device, overrides}, extensions).loop_;
    if (const std::string changes = changes_after_the_end(session_->config, session_->stored);
        !changes.empty() && session_->leads()) {
      log::warn("no step is left to train, so the changed settings are ignored ({})", changes);
    }
    return 0;
  });
}

}  // namespace oasis::train
