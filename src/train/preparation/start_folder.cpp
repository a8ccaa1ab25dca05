#include "train/preparation/start_folder.h"

#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "core/files/bundled_models.h"
#include "core/files/copy_bytes.h"
#include "core/files/file_hash.h"
#include "core/files/write_file.h"
#include "core/precision.h"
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
#include "train/run/checkpoint_folder.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/samples/own_samples.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"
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
  // model.yaml gets new hashes below, which must not make a changed file look intact.
  const model::ModelFolder start(config.start);
  for (const auto& [name, hash] : start.card.files) {
    if (!name.starts_with("projector")) verified_file(start, name);
  }
  const auto encoder =
      model::load_encoder(config.start, about, {device, precision_from(config.precision, device)});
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

/// Whether a run without a checkpoint routes through an adapter, or on samples that a user's code
/// makes or degrades. That code may have changed since an earlier attempt saved its head map.
bool routes_through_user_code(const TrainConfig& config) {
  if (!CheckpointFolder(config.output).steps().empty()) return false;
  if (config.supplied.samples || !describe_start(config).adapter.empty()) return true;
  const auto pipeline = make_pipeline(config);
  return pipeline && has_registered_operator(pipeline->options()) && !index_with_videos(config);
}

}  // namespace

std::string prepare_head_map(const TrainConfig& config, const StoredRun& run,
                             std::shared_ptr<const data::SampleSource> source, std::int64_t samples,
                             c10::Device device, bool leads, const Warn& warn) {
  const model::ModelDescription about = describe_start(config);
  const std::filesystem::path file = resolve_head_map(config, about, config.output);
  if (config.head_map != "start" || is_named_head_map(file)) return file;
  routing::RouteOptions options;
  options.rho = {config.rho.value_or(kDefaultRho)};
  if (std::filesystem::exists(file) && !(leads && routes_through_user_code(config)) &&
      nn::read_head_map(file, about.dit.layers, about.dit.num_heads).rho == options.rho.front()) {
    auto changes = changes_of_weights(config, run);
    std::erase_if(changes, [](const config::Change& change) {
      const std::string& key = change.key;
      return key != "routing_samples" && !key.starts_with("data.train") && key != "data.frames" &&
             key != "data.width" && key != "data.height";
    });
    if (!changes.empty()) {
      warn(
          fmt::format("{} is kept, although the heads were routed with other settings ({}). To "
                      "route them again, train from scratch in an empty output folder",
                      file.string(), describe(changes)));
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
  update_run_record(config.output, [&config](RunRecord& record) {
    record.config = config.text;
    record.settings = values_of(config.settings);
  });
  for (const char* name : {"head_map.png", "head_map.yaml"}) {
    copy_bytes(options.out / name, config.output / name);
  }
  log::info("{}; saved in {}, with a plot next to it",
            routing::summary_sentence(map, options.patterns), file.string());
  return file.string();
}

std::shared_ptr<const data::SampleSource> source_of(TrainConfig& config,
                                                    const Extensions& extensions,
                                                    const Warn& warn) {
  return extensions.samples ? as_learnt(own_samples(extensions.samples, config), config)
                            : make_source_and_size_loader(config, warn);
}

}  // namespace oasis::train
