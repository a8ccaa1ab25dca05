#include "routing/media/validation.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "core/progress.h"
#include "oasis/core/error.h"
#include "routing/media/route.h"
#include "routing/media/skip_warnings.h"

namespace oasis::routing {
namespace {

constexpr std::size_t kValidationClips = 8;
constexpr std::int64_t kShuffles = 5;

/// Reads the clips to validate on, and names them in `result`.
std::vector<at::Tensor> validation_clips(const std::vector<RouteVideo>& videos,
                                         const std::set<std::string>& scored_frames,
                                         const RouteOptions& options, Validation& result) {
  std::vector<at::Tensor> clips;
  SkipWarnings unusable("not used for validation");
  const auto take = [&](bool also_scored) {
    for (const std::int64_t i : random_order(std::ssize(videos), options.seed)) {
      const RouteVideo& video = videos[static_cast<std::size_t>(i)];
      try {
        const at::Tensor frames = read_middle(video, options.clip, options.threads);
        const bool scored = scored_frames.contains(hash_frames(frames));
        if (scored && !also_scored) continue;
        clips.push_back(to_lq(frames, video, options.clip));
        result.videos.push_back(video.name);
        result.scored += scored ? 1 : 0;
      } catch (const Error& error) {
        if (error.code() != ExitCode::unreadable_input) throw;
        unusable.add(error.what());
      }
      if (clips.size() == kValidationClips) return;
    }
  };
  if (options.validate == "") take(/*also_scored=*/false);
  if (clips.empty()) take(/*also_scored=*/true);
  if (!clips.empty()) return clips;
  throw Error(ExitCode::unreadable_input,
              "--validate: no video is usable; the warnings above say why. Name other videos");
}

/// Moves the patterns to random heads of any layer, which keeps the FLOPs.
nn::HeadPatterns shuffled(const nn::HeadPatterns& map, std::uint64_t seed) {
  const std::int64_t heads = std::ssize(map.front());
  const auto order = random_order(std::ssize(map) * heads, seed);
  nn::HeadPatterns result = map;
  for (std::int64_t to = 0; to < std::ssize(order); ++to) {
    result[to / heads][to % heads] = map[order[to] / heads][order[to] % heads];
  }
  return result;
}

/// Returns nullopt if even a square of 1x1 costs more than the fraction `budget`.
std::optional<WideWindow> widest_window(double budget, const std::vector<TokenGrid>& grids) {
  constexpr double kRounding = 1e-12;
  const std::int64_t frames = 2 * std::ranges::max(grids, {}, &TokenGrid::frames).frames - 1;
  std::optional<WideWindow> widest;
  for (std::int64_t side = 1; !widest || widest->flops_fraction < 1; side += 2) {
    const std::string name = fmt::format("window:{0}x{1}x{1}", frames, side);
    const double cost = pattern_costs({.window = {}, .patterns = {name}}, grids).front();
    if (cost > budget + kRounding) break;
    widest = WideWindow{name, cost};
  }
  return widest;
}

}  // namespace

Validation validate(const RoutingModel& model, const RouteReport& report,
                    const std::vector<RouteVideo>& videos, const RouteOptions& options,
                    const std::set<std::string>& scored_frames) {
  Validation result;
  const std::vector<at::Tensor> clips = validation_clips(videos, scored_frames, options, result);
  std::vector<TokenGrid> grids;
  grids.reserve(clips.size());
  for (const auto& lq : clips)
    grids.push_back({lq.size(2) / 4 + 1, lq.size(3) / 4, lq.size(4) / 4});
  const nn::HeadMap& first = report.maps.front();
  const Router router{options.score,
                      {},
                      report.patterns,
                      pattern_costs({first.window, options.eps, report.patterns}, grids)};

  std::vector<nn::HeadPatterns> maps;
  const auto add_uniform = [&](const std::string& pattern) {
    maps.emplace_back(first.layers.size(), std::vector(first.layers.front().size(), pattern));
  };
  for (const nn::HeadMap& map : report.maps) {
    maps.push_back(map.layers);
    for (std::int64_t i = 0; i < kShuffles; ++i) {
      maps.push_back(shuffled(map.layers, options.seed * kShuffles + i));
    }
    const double flops = flops_fraction(map.layers, router);
    result.maps.push_back({.flops_fraction = flops, .wide_window = widest_window(flops, grids)});
    if (const auto& window = result.maps.back().wide_window) add_uniform(window->pattern);
  }
  std::ranges::for_each(report.patterns, add_uniform);

  at::Tensor squares = at::zeros({1 + std::ssize(maps)}, at::kDouble);
  Progress progress("validating", "clips", std::ssize(clips));
  for (std::int64_t done = 0; done < std::ssize(clips); progress.update(++done)) {
    squares += model.velocity_changes(clips[done], maps);
  }
  progress.finish();
  if (!squares.isfinite().all().item<bool>()) {
    throw Error(
        "--validate: the velocity is not finite: check the weights, or try --precision fp32");
  }

  const auto global = squares[0].item<double>();
  const at::Tensor changes = (squares.slice(0, 1) / (global > 0 ? global : std::nan(""))).sqrt();
  std::int64_t next = 0;
  for (MapEffect& map : result.maps) {
    const at::Tensor random = changes.narrow(0, next + 1, kShuffles);
    map.change = changes[next].item<double>();
    map.shuffled = random.mean().item<double>();
    map.shuffled_min = random.min().item<double>();
    map.shuffled_max = random.max().item<double>();
    next += 1 + kShuffles;
    if (map.wide_window) map.wide_window->change = changes[next++].item<double>();
  }
  for (const double cost : router.cost)
    result.uniform.push_back({cost, changes[next++].item<double>()});
  return result;
}

}  // namespace oasis::routing
