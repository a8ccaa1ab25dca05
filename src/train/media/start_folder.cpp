#include "train/media/start_folder.h"

#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "config/degradation_file.h"
#include "core/files/bundled_models.h"
#include "core/files/copy_bytes.h"
#include "core/files/file_hash.h"
#include "core/files/write_file.h"
#include "core/precision.h"
#include "core/progress.h"
#include "data/packed_samples.h"
#include "model/model_files.h"
#include "model/oasis/model_description.h"
#include "model/oasis/network.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "routing/media/pictures.h"
#include "routing/media/report.h"
#include "routing/routing_model.h"
#include "train/extensions.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/media/held_out_clips.h"
#include "train/media/rank_device.h"
#include "train/media/run_evaluation.h"
#include "train/media/training_samples.h"
#include "train/media/validation_clips.h"
#include "train/precision.h"
#include "train/run/finished_run.h"
#include "train/run/ignored_changes.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/run/run_session.h"
#include "train/start_model.h"

namespace oasis::train {

RidgeFit fit_projector(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
                       std::int64_t samples, c10::Device device) {
  if (is_bundled_model(config.start)) {
    throw Error(ExitCode::usage,
                fmt::format("{} is a bundled model and is never changed: copy the folder, and set "
                            "start to the copy",
                            config.start.string()));
  }
  if (catalogue::folder_at(config.start).checkpoint) {
    throw Error(ExitCode::usage,
                "start is a checkpoint, which is never changed: make a model folder of it with "
                "oasis-convert pack");
  }
  const at::NoGradGuard no_grad;
  const auto about = describe_start(config);
  const auto encoder = model::load_encoder(
      config.start, about, {device, precision_from(training_precision(config, device), device)});
  RidgeRegression regression;
  for_each_sample(std::move(source), 0, samples, config.data.threads, "fitting the projector",
                  [&](const data::TrainingSample& sample) {
                    add_projector_clip(regression, about, *encoder,
                                       sample.lq.unsqueeze(0).to(device));
                  });
  const RidgeFit fit = regression.solve(projector_penalty(about));
  const checkpoint::StateDict weights = {{"proj.weight", fit.weight.to(at::kFloat)},
                                         {"proj.bias", fit.bias.to(at::kFloat)}};
  checkpoint::require_fit(model::projector_layout(about), weights, config.start.string());
  checkpoint::write_safetensors(
      config.start / "projector.safetensors", weights,
      {{"format", "pt"}, {"origin", "ridge"}, {"r2", fmt::format("{:.6f}", fit.all.r2)}});
  std::filesystem::remove(model::averaged_weights_file(config.start, "projector"));
  model::write_model_description(config.start, about);
  return fit;
}

namespace {

/// Photos and packed samples are no videos, and pairs are routed on their own LQ.
std::optional<data::ClipIndex> index_with_videos(const TrainConfig& config) {
  if (config.supplied.samples || !data::packed_shards(config.data.train).empty()) return {};
  data::ClipIndex index = index_training_set(config);
  const auto is_video = [](const data::Clip& clip) { return !clip.still && !clip.lq; };
  if (std::ranges::none_of(index.clips, is_video)) return {};
  return index;
}

/// What `oasis-route` does with the videos that are trained on, and its files in `options.out`.
nn::HeadMap route_training_videos(const TrainConfig& config, const data::ClipIndex& index,
                                  routing::RouteOptions options) {
  options.videos = config.data.train;
  options.dataset = config.dataset(config.data.train_options);
  for (const data::HeldOutClip& clip : index.held_out) {
    options.dataset.exclude.push_back(std::filesystem::absolute(clip.path));
  }
  options.clip.deinterlace = options.dataset.layout != data::Layout::files;
  options.clip.reports_dataset = false;
  options.clip.frames = config.data.frames;
  options.clip.crop_width = config.data.width;
  options.clip.crop_height = config.data.height;
  options.clip.allow_hdr = config.data.pass_hdr;
  return route(options).maps.front();
}

/// The same with samples as they are trained on, where there are no videos.
nn::HeadMap route_samples(const TrainConfig& config, const routing::RouteOptions& options,
                          std::shared_ptr<const data::SampleSource> source, c10::Device device) {
  const auto about = describe_start(config);
  const routing::RoutingModel model(config.start, {device,
                                                   precision_from(config.precision, device),
                                                   options.on_base,
                                                   {about.window, options.eps, options.patterns},
                                                   options.timestep});
  const auto count =
      std::min(options.count, static_cast<std::int64_t>(source->epoch_size()));  // each once
  at::Tensor scores = at::zeros(
      {about.dit.layers, about.dit.num_heads, 3, std::ssize(options.patterns)}, at::kDouble);
  std::vector<std::string> clips;
  for_each_sample(std::move(source), 0, count, config.data.threads, "routing",
                  [&](const data::TrainingSample& sample) {
                    scores += model.score(sample.lq.unsqueeze(0));
                    clips.push_back(sample.origin);
                  });
  scores /= count;
  nn::HeadMap map =
      make_head_map(scores, about.window, options.score, options.rho.front(), options.patterns);
  std::filesystem::create_directories(options.out);
  write_file(options.out / "videos.txt", fmt::format("{}\n", fmt::join(clips, "\n")));
  map.videos = count;
  map.videos_hash = file_hash(options.out / "videos.txt");
  map.model = file_hash(model::raw_weights_file(config.start, "dit"));
  map.note = routing::describe_origin(about.name, clips);
  draw_head_map(options.out / "head_map.png", map.layers, scores, options.score, options.patterns);
  write_head_map(options.out / "head_map.yaml", map);
  return map;
}

/// Whether a run without a checkpoint routes on samples that a user's operator degrades. That code
/// may have changed since an earlier attempt saved its head map.
bool routes_through_user_code(const TrainConfig& config) {
  if (!CheckpointFolder(config.output).steps().empty()) return false;
  const auto pipeline = make_pipeline(config);
  return pipeline && has_registered_operator(pipeline->options()) && !index_with_videos(config);
}

/// The map with which the run trains. `head_map: start` without a map in the start folder is that
/// of a trained model, all global. For an untrained one, or where the configuration asks for
/// another share of global heads, `routing::route` finds a map on some of the training videos
/// (packed samples or photos, if there are no videos). Its files are kept in `<output>/routing`,
/// map and picture also in the output folder, where a resumed run finds them again.
std::string prepare_head_map(const TrainConfig& config,
                             std::shared_ptr<const data::SampleSource> source, std::int64_t samples,
                             c10::Device device, bool leads, const Warn& warn) {
  const model::ModelDescription about = describe_start(config);
  const std::filesystem::path file = resolve_head_map(config, about, config.output);
  if (config.head_map != "start" || is_named_head_map(file)) return file;
  routing::RouteOptions options;
  if (config.rho) options.rho = {*config.rho};
  if (std::filesystem::exists(file) && !(leads && routes_through_user_code(config)) &&
      nn::read_head_map(file, about.dit.layers, about.dit.num_heads).rho == options.rho.front()) {
    const std::string changes =
        ignored_changes(config, R"(routing_samples|data\.(train.*|frames|width|height))");
    if (!changes.empty()) {
      warn(
          fmt::format("{} is kept, although the heads were routed with other settings ({}). To "
                      "route them again, train from scratch in an empty output folder",
                      file.string(), changes));
    }
    return file.string();
  }
  for (const std::string& entry : nn::defined_patterns(about.head_map.value_or(nn::HeadMap()))) {
    options.patterns.push_back(entry);
  }
  options.count = samples;
  options.model = config.start;
  options.out = config.output / "routing";
  options.on_base = !about.trained;
  options.timestep = config.timestep;
  options.device = device.str();
  options.precision = config.precision;
  const auto videos = index_with_videos(config);
  const nn::HeadMap map = videos ? route_training_videos(config, *videos, options)
                                 : route_samples(config, options, std::move(source), device);
  update_run_record(config.output, [&config](RunRecord& record) { record.config = config.text; });
  for (const char* name : {"head_map.png", "head_map.yaml"}) {
    copy_bytes(options.out / name, config.output / name);
  }
  log::info("{}; saved in {}, with a plot next to it",
            routing::summary_sentence(map, options.patterns), file.string());
  return file.string();
}

/// A run that read its data as earlier releases did keeps doing so.
void resume_layout(TrainConfig& config) {
  const auto newest = CheckpointFolder(config.output).newest_layout();
  if (!newest) return;
  const auto& [layout, reading] = *newest;
  if (layout.empty() || layout == to_string(data::Layout::files)) {
    keep_released_layout(config, config.output);
  }
  keep_recorded_reading(config, reading);
  if (reading == static_cast<int>(data::Reading::by_names)) {
    keep_released_reading(config, config.output, /*whole_clips=*/false);
  }
}

}  // namespace

std::shared_ptr<const data::SampleSource> source_of(TrainConfig& config,
                                                    const Extensions& extensions,
                                                    const Warn& warn) {
  return extensions.samples ? checked_source(extensions.samples, config.scale)
                            : make_source_and_size_loader(config, warn);
}

Trainer make_trainer(const TrainConfig& config, RankGroup& ranks, const Placement& placement,
                     const std::string& device_name, bool dry_run, const Extensions& extensions,
                     bool advises) {
  if (!config.teacher.empty() && data::packed_shards(config.data.train).empty()) {
    throw Error(ExitCode::usage,
                "training with a teacher requires packed samples: run oasis-data pack FOLDER with "
                "this configuration, then train with data.train=FOLDER");
  }
  require_divisible_batch(config, placement.world);
  if (!dry_run) require_same_run(config, /*reports=*/placement.rank == 0);
  // The index is made once, and before a device is touched.
  std::shared_ptr<const data::SampleSource> source;
  TrainConfig prepared = config;
  const Warn ignore = [](const std::string&) {};
  Warn warn = ignore;
  if (placement.rank == 0) warn = dry_run ? log_warning : keep_warnings(config.output);
  std::shared_ptr<RunEvaluation> evaluation;
  ranks.rank_0_first([&] {
    if (config.evaluation) {
      evaluation = std::make_shared<RunEvaluation>(config, ranks.host_collectives());
    }
    resume_layout(prepared);
    resume_held_out(prepared);
    prepared.degradation_hash = check_degradation(config, warn);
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
  const c10::Device device = device_of_rank(device_name, placement);
  if (!dry_run) keep_finished_settings(prepared);
  prepared.precision = training_precision(prepared, device);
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
      return prepare_head_map(run, source, samples, device, placement.rank == 0, warn);
    };
    std::filesystem::path start;
    // This can take longer than NCCL waits for a connection, so the other ranks must wait here.
    ranks.rank_0_first([&] {
      start = config.kind->prepare_start(
          prepared, {fit, route_heads, warn, advises ? warn : ignore, placement.rank == 0});
      // Only a new run scores its start model.
      if (!CheckpointFolder(config.output).steps().empty()) start.clear();
      validation = make_validation(prepared, device, placement.rank, warn, start);
    });
    if (evaluation) evaluation->score_start(start);
  } else if (config.head_map == "start" && !describe_start(config).head_map) {
    prepared.head_map = "all_global";  // the map that training will find costs less
  }
  return {std::move(prepared),       std::move(source),     device,
          ranks.collectives(device), std::move(validation), extensions,
          std::move(evaluation)};
}

Trainer::Trainer(const std::filesystem::path& config, const std::vector<std::string>& overrides,
                 const std::string& device, const Extensions& extensions) {
  TrainConfig settings = load_config_of_rank(config, overrides, device, extensions);
  session_ = std::make_unique<RunSession>(settings);
  session_->ranks.run([&] {
    refuse_output_among_data(settings);
    keep_stored_checkpoints(settings, overrides, /*reports=*/session_->placement.rank == 0);
    if (session_->placement.rank == 0) {
      session_->lock.emplace(settings.output);
      refuse_foreign_folders(settings);
      refuse_finished_model(settings.output);
    }
    loop_ = make_trainer(settings, session_->ranks, session_->placement, device, /*dry_run=*/false,
                         extensions)
                .loop_;
    if (const std::string changes = changes_after_the_end(settings);
        !changes.empty() && session_->placement.rank == 0) {
      log::warn("no step is left to train, so the changed settings are ignored ({})", changes);
    }
    return 0;
  });
}

}  // namespace oasis::train
