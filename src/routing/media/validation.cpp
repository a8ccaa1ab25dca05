#include "routing/media/validation.h"

#include <ATen/ATen.h>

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

}  // namespace

Validation validate(const RoutingModel& model, const RouteReport& report,
                    const std::vector<RouteVideo>& videos, const RouteOptions& options,
                    const std::set<std::string>& scored_frames) {
  const nn::HeadMap& first = report.maps.front();
  std::vector<nn::HeadPatterns> maps;
  for (const nn::HeadMap& map : report.maps) {
    maps.push_back(map.layers);
    for (std::int64_t i = 0; i < kShuffles; ++i) {
      maps.push_back(shuffled(map.layers, options.seed * kShuffles + i));
    }
  }
  for (const std::string& pattern : report.patterns) {
    maps.emplace_back(first.layers.size(), std::vector(first.layers.front().size(), pattern));
  }

  Validation result;
  const std::vector<at::Tensor> clips = validation_clips(videos, scored_frames, options, result);
  at::Tensor squares = at::zeros({1 + std::ssize(maps)}, at::kDouble);
  std::vector<TokenGrid> grids;
  Progress progress("validating", "clips", std::ssize(clips));
  for (const at::Tensor& lq : clips) {
    squares += model.velocity_changes(lq, maps);
    grids.push_back({lq.size(2) / 4 + 1, lq.size(3) / 4, lq.size(4) / 4});
    progress.update(std::ssize(grids));
  }
  progress.finish();
  if (!squares.isfinite().all().item<bool>()) {
    throw Error(
        "--validate: the velocity is not finite: check the weights, or try --precision fp32");
  }

  const auto global = squares[0].item<double>();
  const at::Tensor changes = (squares.slice(0, 1) / (global > 0 ? global : std::nan(""))).sqrt();
  const Router router{options.score,
                      {},
                      report.patterns,
                      pattern_costs({first.window, options.eps, report.patterns}, grids)};
  std::int64_t next = 0;
  for (; result.maps.size() < report.maps.size(); next += 1 + kShuffles) {
    const at::Tensor random = changes.narrow(0, next + 1, kShuffles);
    result.maps.push_back({flops_fraction(maps[next], router), changes[next].item<double>(),
                           random.mean().item<double>(), random.min().item<double>(),
                           random.max().item<double>()});
  }
  for (const double cost : router.cost)
    result.uniform.push_back({cost, changes[next++].item<double>()});
  return result;
}

}  // namespace oasis::routing
