#include "routing/media/route.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <random>
#include <utility>

#include "catalogue/saved_runs.h"
#include "core/clock.h"
#include "core/files/bundled_models.h"
#include "core/files/file_hash.h"
#include "core/files/output_claim.h"
#include "core/files/write_file.h"
#include "core/gpu_inventory.h"
#include "core/interrupt.h"
#include "core/precision.h"
#include "core/progress.h"
#include "degrade/named_sample.h"
#include "degrade/read_options.h"
#include "model/model_files.h"
#include "model/oasis/network.h"
#include "model/user_code.h"
#include "nn/attention/mask/block_mask.h"
#include "nn/attention/mask/expression_pattern.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "routing/media/pictures.h"
#include "routing/media/report.h"
#include "routing/media/statistics_store.h"
#include "routing/media/video_scorer.h"
#include "routing/routing_model.h"
#include "trainable/saved_state.h"

namespace oasis::routing {
namespace {

std::string hash_if_there(const model::ModelFolder& folder, const std::string& name) {
  return has_file(folder, name) ? hash_of_file(folder, name) : "";
}

/// Goes up when the same videos give other scores: those of earlier runs are then not used.
constexpr const char* kScoring = "0.1.0";

/// A hash of a sample of the pattern's mask at the training size, so that statistics are not reused
/// after a custom pattern was edited under the same name.
std::uint64_t mask_hash(const nn::AttentionPattern& pattern) {
  const TokenGrid grid{5, 20, 40};
  const at::Tensor rows = nn::mask_rows(pattern, grid, at::arange(0, grid.count(), 7, at::kLong));
  return degrade::uid_of_name(
      std::string(static_cast<const char*>(rows.const_data_ptr()), rows.nbytes()));
}

/// Everything that the scores of one video depend on beside the video itself.
std::string fingerprint(const RouteOptions& options, const RoutingModelOptions& model,
                        const model::ModelFolder& folder, const model::ModelDescription& about,
                        const std::string& weights) {
  const auto& clip = options.clip;
  const auto& window = model.scores.window;
  nlohmann::ordered_json json = {
      {"version", kScoring},
      {"transformer", weights},
      {"projector", hash_if_there(folder, weights_name(folder, "projector", options.on_base))},
      {"encoder", options.on_base ? hash_if_there(folder, "vae_encoder.safetensors") : ""},
      {"prompt", hash_if_there(folder, "empty_prompt.safetensors")},
      {"on_base", options.on_base},
      {"timestep", options.timestep.value_or(about.timestep)},
      {"window", {window.frames, window.rows, window.cols}},
      {"eps", options.eps},
      {"frames", clip.frames},
      {"crop", {clip.crop_width, clip.crop_height}},
      {"lq", clip.lq},
      {"device", model.device.is_cuda() ? "cuda" : "cpu"},
      {"precision", precision_name(model.precision)}};
  if (about.lq_filter == model::LqFilter::bilinear) {
    json["bilinear"] = hash_if_there(folder, "vae_encoder.safetensors");
  }
  if (!about.adapter.empty()) {
    json["adapter"] = hash_of_file(folder, weights_name(folder, "adapter", options.on_base));
  }
  if (clip.pipeline) {
    const std::string& name = options.degradation;
    // The empty field keeps the stored scores of earlier releases valid.
    json["degradation"] = {train::degradation_label({name, degrade::values_hash(name)}), "",
                           options.seed};
  }
  if (model.scores.patterns != default_patterns()) {
    for (const std::string& name : model.scores.patterns) {
      // An expression is part of its entry.
      json["patterns"][name] =
          nn::is_definition(name) ? 0 : mask_hash(nn::resolve_pattern(name, window));
    }
  }
  return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

/// Random subsets of all videos; the first two share none.
std::vector<std::vector<std::int64_t>> draw_subsets(VideoScorer& scorer, std::int64_t videos,
                                                    const RouteOptions& options) {
  std::vector<std::vector<std::int64_t>> subsets;
  Progress progress("stability", "subsets", options.stability);
  for (std::int64_t i = 0; i < options.stability; ++i) {
    auto order = random_order(videos, options.seed + static_cast<std::uint64_t>(i) + 1);
    if (i == 1) {
      std::erase_if(order, [&](std::int64_t video) {
        return std::binary_search(subsets[0].begin(), subsets[0].end(), video);
      });
    }
    subsets.push_back(scorer.take(order, subset_size(videos), [](std::int64_t) {}));
    progress.update(i + 1);
  }
  progress.finish();
  return subsets;
}

at::Tensor mean_attention(const RouteOptions& options, const RoutingModelOptions& model_options,
                          const std::vector<RouteVideo>& videos) {
  constexpr std::int64_t side = 64;
  const RoutingModel model(options.model, model_options);
  Progress progress("attention maps", "videos", static_cast<std::int64_t>(videos.size()));
  at::Tensor sum;
  std::int64_t done = 0;
  for (const RouteVideo& video : videos) {
    throw_if_interrupted();
    const at::Tensor maps =
        model.attention_maps(read_clip(video, options.clip, options.threads), side);
    sum = sum.defined() ? sum + maps : maps;
    progress.update(++done);
  }
  progress.finish();
  return sum / done;
}

void require_heads(const model::ModelDescription& about, const std::vector<HeadPlace>& heads) {
  for (const auto [layer, head] : heads) {
    if (layer < about.dit.layers && head < about.dit.num_heads) continue;
    throw Error(ExitCode::usage,
                fmt::format("--attention {}:{}: {} has {} layers of {} heads, counted from 0",
                            layer, head, about.name, about.dit.layers, about.dit.num_heads));
  }
}

/// One line per used video, name and size, sorted by name: `head_map.yaml` holds its hash. A
/// folder has the hash of its frames instead of a size, or their number if it is large.
std::string videos_text(const std::vector<RouteVideo>& videos) {
  std::string text;
  for (const auto& video : videos) {
    text += fmt::format("{}\t{}\n", video.name,
                        video.bytes > 0    ? std::to_string(video.bytes)
                        : video.is_large() ? fmt::format("{} frames", video.images)
                                           : video.input.content());
  }
  return text;
}

/// An assignment policy, and what a head map records of it.
struct NamedPolicy {
  AssignmentPolicy policy;
  std::optional<double> rho;
  std::optional<double> budget;
};

/// One for each map of the run.
std::vector<NamedPolicy> policies_of(const RouteOptions& options) {
  if (options.policy) return {{options.policy, {}, {}}};
  if (options.budget) return {{budget_policy(*options.budget), {}, options.budget}};
  std::vector<NamedPolicy> policies;
  policies.reserve(options.rho.size());
  for (const double rho : options.rho) policies.push_back({rho_policy(rho), rho, {}});
  return policies;
}

std::vector<TokenGrid> grids_of(const std::vector<RouteVideo>& videos, const ClipSettings& clip) {
  std::vector<TokenGrid> grids;
  grids.reserve(videos.size());
  for (const RouteVideo& video : videos) grids.push_back(clip_grid(video, clip));
  return grids;
}

/// An untrained DiT has seen only the encoder's latents, and its projector may be random.
RouteOptions fitted_to_model(RouteOptions options, const model::ModelFolder& folder) {
  const model::ModelCard& about = folder.card;
  if (std::error_code error;
      about.trained && std::filesystem::equivalent(options.out, options.model, error)) {
    throw Error(ExitCode::usage,
                fmt::format("--out: {} was trained with its own head map, which routing would "
                            "replace; choose another folder",
                            options.model.string()));
  }
  if (about.trained || options.on_base) return options;
  options.on_base = has_file(folder, "vae_encoder.safetensors");
  if (options.on_base) {
    log::info("{} is untrained, which implies --on-base", about.name);
  } else {
    log::warn(
        "{} is marked as untrained and has no vae_encoder.safetensors for --on-base, so its head "
        "map will say little about a trained model: train it first",
        about.name);
  }
  return options;
}

RouteReport begin_report(const model::ModelFolder& folder, const RoutingModelOptions& options) {
  RouteReport report;
  report.model_name = catalogue::reported_name(folder);
  report.model_is_trained = folder.card.trained;
  report.latent = starts_from_encoder(folder, options.on_base) ? "encoder" : "projector";
  report.device = options.device.is_cuda() ? "cuda" : "cpu";
  report.precision = precision_name(options.precision);
  return report;
}

}  // namespace

RouteReport measure_map(const std::filesystem::path& file, const RouteOptions& requested) {
  const auto start = std::chrono::steady_clock::now();
  const c10::Device device = parse_devices(requested.device, gpu_count()).front();
  const auto precision = precision_from(requested.precision, device);
  set_tf32_for(requested.precision);
  const model::ModelFolder folder = catalogue::folder_at(requested.model);
  const auto dit = model::read_model_description(folder).dit;
  const nn::HeadMap map = nn::read_head_map(file, dit.layers, dit.num_heads);
  const RouteOptions options = fitted_to_model(requested, folder);
  const RoutingModelOptions model_options{
      device, precision, options.on_base, {map.window, options.eps, default_patterns()}};
  const auto videos = list_videos(options.videos, options.dataset, options.clip);

  RouteReport report = begin_report(folder, model_options);
  report.maps = {map};
  std::set<std::string> patterns;
  for (const auto& layer : map.layers) patterns.insert(layer.begin(), layer.end());
  patterns.erase("global");
  report.patterns.assign(patterns.begin(), patterns.end());
  report.validation =
      validate(RoutingModel(options.model, model_options), report, videos, options, {});
  std::filesystem::create_directories(options.out);
  write_summary(options.out / "validation.txt", report);
  report.seconds = seconds_since(start);
  return report;
}

RouteReport route(const RouteOptions& requested) {
  const auto start = std::chrono::steady_clock::now();
  refuse_bundled_target(requested.out / "head_map.yaml");
  const auto devices = parse_devices(requested.device, gpu_count());
  const auto precision = precision_from(requested.precision, devices.front());
  set_tf32_for(requested.precision);
  const model::ModelFolder folder = catalogue::folder_at(requested.model);
  const auto about = model::read_model_description(folder);
  const RouteOptions options = fitted_to_model(requested, folder);
  require_heads(about, options.heads);
  const auto policies = policies_of(options);
  std::vector<std::string> patterns = options.patterns;
  std::erase(patterns, "global");
  for (const std::string& entry : nn::defined_patterns(about.head_map.value_or(nn::HeadMap()))) {
    std::ranges::replace(patterns, nn::pattern_name(entry), entry);
  }
  RoutingModelOptions model_options{
      devices.front(), precision, options.on_base, {about.window, options.eps, patterns}};
  model_options.timestep = options.timestep;
  check_score_options(model_options.scores);
  const auto videos = list_videos(options.videos, options.dataset, options.clip);
  std::vector<RouteVideo> given;
  if (options.validate && !options.validate->empty()) {
    given = list_videos(*options.validate, options.dataset, options.clip);
  }
  const bool by_output = options.score == Score::output;
  const auto weights = hash_of_file(folder, weights_name(folder, "dit", options.on_base));
  const auto& pipeline = options.clip.pipeline;
  const auto choice = options.on_base ? model::WeightsChoice::raw : model::WeightsChoice::averaged;
  warn_of_edited_adapter(folder, devices.front(), choice);
  const std::string adapter = summarise_adapter(folder, devices.front(), choice);
  // Statistics of code whose edits cannot be noticed get an identity that no later run has.
  const bool is_unchecked = adapter == model::kUnknownAdapter ||
                            (pipeline && has_registered_operator(pipeline->options()));
  const std::string user_code =
      is_unchecked ? std::to_string(std::random_device()()) : model::user_code_hash(patterns);
  const StatisticsStore store(options.out / "statistics" / (by_output ? "output" : ""),
                              fingerprint(options, model_options, folder, about, weights),
                              catalogue::SettingsHash(std::vector{folder}), user_code,
                              is_unchecked ? "" : adapter);
  const OutputClaim claim(options.out / "summary.txt");

  RouteReport report = begin_report(folder, model_options);
  report.patterns = patterns;
  log::info("scoring the heads of {} on {} of {} videos, with latents from the {}",
            report.model_name, std::min<std::int64_t>(options.count, std::ssize(videos)),
            videos.size(), report.latent);
  VideoScorer scorer(videos, devices, options, model_options, store);
  const auto all = static_cast<std::int64_t>(videos.size());
  Progress progress("routing", "videos", std::min(options.count, all));
  const auto taken = scorer.take(random_order(all, options.seed), options.count,
                                 [&](std::int64_t done) { progress.update(done); });
  progress.finish();
  if (taken.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("no usable video in {}: the warnings above say why each was skipped",
                            options.videos.string()));
  }
  throw_if_interrupted();

  const auto count = static_cast<std::int64_t>(taken.size());
  report.from_earlier_run = count - scorer.scored();
  for (const std::int64_t video : taken) {
    report.used.push_back(videos[static_cast<std::size_t>(video)]);
    const at::Tensor scores = scorer.scores(video);
    report.scores = report.scores.defined() ? report.scores + scores : scores;
  }
  report.scores = report.scores / count;
  const std::vector<TokenGrid> grids = grids_of(report.used, options.clip);
  warn_of_misjudged_patterns(model_options.scores, options.score, grids);
  Router router{options.score, policies.front().policy, patterns};
  if (!policies.front().rho || patterns != default_patterns()) {
    router.cost = pattern_costs(model_options.scores, grids);
  }
  report.computed_pairs = computed_shares(model_options, about.dit.head_dim(), grids);
  if (!by_output) report.comparison = compare_scores(report.scores, router);
  std::vector<std::string> names;
  for (const auto& video : report.used) names.push_back(video.name);
  const auto list = options.out / "videos.txt";
  write_file(list, videos_text(report.used));
  for (const NamedPolicy& named : policies) {
    nn::HeadMap map;
    map.window = about.window;
    map.layers = Router{options.score, named.policy, patterns, router.cost}.assign(report.scores);
    map.rho = named.rho;
    map.budget = named.budget;
    map.score = to_string(options.score);
    map.videos = count;
    map.videos_hash = file_hash(list);
    map.model = weights;
    map.note = describe_origin(about.name, names);
    report.maps.push_back(std::move(map));
  }
  if (!router.cost.empty()) {
    report.flops_fraction = flops_fraction(report.maps.front().layers, router);
  }
  if (options.stability > 0) {
    report.stability = measure_stability(
        draw_subsets(scorer, all, options),
        [&](std::int64_t video) { return scorer.scores(video); }, router,
        report.maps.front().layers);
  }
  report.skipped = scorer.skipped();
  std::ranges::sort(report.skipped, {}, &SkippedVideo::name);
  if (options.attention_maps) {
    report.attention_maps = mean_attention(options, model_options, report.used);
  }
  if (!options.heads.empty()) {
    const at::Tensor lq = read_clip(report.used.front(), options.clip, options.threads);
    draw_query_attention(options.out / "query_attention.png", lq[0],
                         RoutingModel(options.model, model_options).query_attention(lq),
                         options.heads, report.maps.front().layers, patterns);
  }
  write_results(options.out, report, options.score);
  if (options.validate) {  // This comes last, so that its failure does not cost the map.
    log::info("the map is saved in {}", (options.out / "head_map.yaml").string());
    std::set<std::string> scored;
    for (const std::int64_t video : taken) scored.insert(scorer.frames_hash(video));
    report.validation =
        validate(scorer.model(0), report, given.empty() ? videos : given, options, scored);
    write_summary(options.out / "summary.txt", report);
  }
  report.seconds = seconds_since(start);
  return report;
}

}  // namespace oasis::routing
