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
#include "core/files/model_writing.h"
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
#include "train/loader_plan.h"
#include "train/media/held_out_clips.h"
#include "train/media/run_evaluation.h"
#include "train/media/training_samples.h"
#include "train/media/validation_clips.h"
#include "train/models/trainable_start.h"
#include "train/precision.h"
#include "train/run/finished_run.h"
#include "train/run/ignored_changes.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/run/run_session.h"
#include "train/start_model.h"
#include "train/training_plan.h"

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

/// `fit_projector` as the first step of a run whose configuration says `projector_init: ridge`, if
/// the run uses the projector and it was never initialised nor trained; otherwise nothing. A new
/// run that replaces the encoder always fits, since the start model has not used its projector.
void prepare_projector(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
                       c10::Device device, bool is_new) {
  if (!config.trains_oasis() || !config.projector_init.ridge) return;
  if (describe_start(config, config).encodes_lq) return;
  const bool is_unused = is_new && describe_start(config).encodes_lq;
  if (!is_unused && model::projector_is_fit(config.start)) return;
  const RidgeFit fit =
      fit_projector(config, std::move(source), config.projector_init.samples, device);
  log::info(
      "{}: the projector was {} and is now fitted to the encoder's latents of {} samples (R2 "
      "{:.3f}, RMSE {:.3f}, latent std {:.3f})",
      config.start.string(), is_unused ? "unused" : "random", config.projector_init.samples,
      fit.all.r2, fit.all.rmse, fit.all.deviation);
}

/// Gives the run its own copy of the start model, with a fitted projector. The fit is saved in the
/// original too, for other runs, unless that is a bundled model or a checkpoint, or the run
/// replaces the encoder.
void prepare_start(TrainConfig config, const std::shared_ptr<const data::SampleSource>& source,
                   c10::Device device, const Warn& warn) {
  const ModelWriting hashes_once({});
  const bool is_new = CheckpointFolder(config.output).steps().empty();
  const bool only_in_copy = config.replaces_encoder || is_bundled_model(config.start);
  if (is_new && !only_in_copy && !catalogue::model_at(config.start).checkpoint) {
    if (config.projector_init.ridge && !describe_start(config, config).encodes_lq &&
        model::read_metadata(config.start, "projector.safetensors")["origin"] == "ridge") {
      warn(fmt::format(
          "{}: reusing the projector of an earlier fit. To fit it to this run's data, run this "
          "oasis-train command with --ridge {} on one device, then train from scratch",
          config.start.string(), config.projector_init.samples));
    }
    prepare_projector(config, source, device, is_new);
  }
  keep_start(config);
  config.start = own_start_path(config.output, config.start);
  if (is_new || only_in_copy) prepare_projector(config, source, device, is_new);
}

/// Without an encoder there is nothing to fit it to: such a model is trained from scratch.
void warn_of_random_projector(const TrainConfig& config, const Warn& warn) {
  const model::ModelDescription about = describe_start(config, config);
  if (about.encodes_lq && config.projector_init.ridge && !config.encodes_lq) {
    warn(
        "the start model encodes its LQ frames, so no projector is fitted and the result keeps the "
        "encoder: to replace it, use adapt.yaml or set projector_init=replace_encoder");
  }
  if (about.encodes_lq || model::projector_is_fit(config.start)) return;
  if (!about.decoder->is_vae()) return;
  warn(
      fmt::format("the projector of {} is still random, so training starts far below bicubic: "
                  "start from the result of stage 1, or set projector_init=ridge",
                  config.start.string()));
}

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

/// The map with which the run trains. `head_map: start` without a map in the start folder is that
/// of a trained model, all global. For an untrained one, or where the configuration asks for
/// another share of global heads, `routing::route` finds a map on some of the training videos
/// (packed samples or photos, if there are no videos). Its files are kept in `<output>/routing`,
/// map and picture also in the output folder, where a resumed run finds them again.
std::string prepare_head_map(const TrainConfig& config,
                             std::shared_ptr<const data::SampleSource> source, c10::Device device,
                             const Warn& warn) {
  const model::ModelDescription about = describe_start(config);
  const std::filesystem::path file = resolve_head_map(config, about, config.output);
  if (config.head_map != "start" || is_named_head_map(file)) return file;
  routing::RouteOptions options;
  if (config.rho) options.rho = {*config.rho};
  if (std::filesystem::exists(file) &&
      nn::read_head_map(file, about.dit.layers, about.dit.num_heads).rho == options.rho.front()) {
    const std::string changes =
        ignored_changes(config, R"(routing_samples|data\.(train.*|frames|width|height))");
    if (!changes.empty()) {
      warn(fmt::format("{} is kept, although the heads were routed with other settings ({}). To "
                       "route them again, train from scratch in an empty output folder",
                       file.string(), changes));
    }
    return file.string();
  }
  for (const std::string& entry : nn::defined_patterns(about.head_map.value_or(nn::HeadMap()))) {
    options.patterns.push_back(entry);
  }
  options.count = config.routing_samples;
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

/// Returns the model that a new run is compared with, or an empty path. That is the original, since
/// the run's `copy` has no EMA weights, unless only the copy has a usable projector.
std::filesystem::path start_to_score(const TrainConfig& config, const std::filesystem::path& copy) {
  if (config.data.validation.empty() && !config.evaluation) return {};
  if (!CheckpointFolder(config.output).steps().empty()) return {};
  const bool is_random = config.trains_oasis() && !describe_start(config).encodes_lq &&
                         !model::projector_is_fit(catalogue::folder_at(config.start));
  return is_random && config.projector_init.ridge ? copy : config.start;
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
    if (config.evaluation && placement.rank == 0) {
      evaluation = std::make_shared<RunEvaluation>(config);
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
  c10::Device device = parse_device(device_name);
  if (placement.world > 1 && device.is_cuda() && !device_name.starts_with("cuda:")) {
    device = parse_device(fmt::format("cuda:{}", placement.local_rank));
  }
  if (!dry_run) keep_finished_settings(prepared);
  prepared.precision = training_precision(prepared, device);
  set_tf32_for(prepared.precision);
  if (placement.rank == 0) describe_precision(config, prepared.precision, device);
  if (config.trains_oasis()) {
    // A resumed run's copy of the start model is checked later, with better advice if it changed.
    if (config.start != own_start_path(config.output, config.start)) {
      require_trainable_start(prepared, placement.world);
    }
    require_training_room(prepared, device, placement.world);
  }
  if (evaluation) evaluation->prepare(prepared, device, placement.world);
  Validation validation;
  if (!dry_run) {
    ranks.rank_0_first([&] {
      if (!config.start.empty()) {
        if (placement.rank == 0) prepare_start(prepared, source, device, advises ? warn : ignore);
        prepared.start = own_start_path(config.output, config.start);
      }
      if (config.trains_oasis()) {
        warn_of_random_projector(prepared, warn);
        prepared.head_map = prepare_head_map(prepared, source, device, warn);
      }
      // This can take longer than NCCL waits for a connection, so the other ranks must wait here.
      const std::filesystem::path start = start_to_score(config, prepared.start);
      validation = make_validation(prepared, device, placement.rank, warn, start);
      if (evaluation && !start.empty()) evaluation->score_start(start);
    });
  } else if (config.trains_oasis() && !describe_start(config).head_map &&
             config.head_map == "start") {
    prepared.head_map = "all_global";  // the map that training will find costs less
  }
  return {std::move(prepared),       std::move(source),     device,
          ranks.collectives(device), std::move(validation), extensions,
          std::move(evaluation)};
}

Trainer::Trainer(const std::filesystem::path& config, const std::vector<std::string>& overrides,
                 const std::string& device, const Extensions& extensions) {
  TrainConfig settings =
      load_train_config(config, overrides, ConfigUse::training, supplied_by(extensions));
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
