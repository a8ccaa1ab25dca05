#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "routing/media/validation.h"
#include "routing/media/videos.h"
#include "routing/router.h"
#include "routing/stability.h"

namespace oasis::routing {

struct RouteOptions {
  std::filesystem::path model;
  std::filesystem::path videos;  ///< a folder, a list of paths or one video
  std::filesystem::path out;     ///< folder for the results
  std::int64_t count = 50;       ///< videos
  /// The attention patterns to score. "global" is always a choice and may be listed or not.
  /// A name that the model's head map defines stands for that definition.
  std::vector<std::string> patterns = default_patterns();
  /// Fraction of heads that stay global, 0 to 1: that of the map, then others to compare with it.
  std::vector<double> rho = {0.4};
  std::optional<double> budget;  ///< if set, `budget_policy` decides and `rho` is ignored
  AssignmentPolicy policy;       ///< if set, it decides and `rho` and `budget` are ignored
  std::uint64_t seed = 0;        ///< of the choice of videos and subsets
  bool on_base = false;          ///< see `RoutingModelOptions`
  std::int64_t stability = 0;    ///< random subsets of all videos, whose maps are compared; 0: none
  bool attention_maps = false;   ///< draw how each head looks, on average over the videos (Fig. 3)
  std::vector<HeadPlace> heads;  ///< draw what one query of these sees in the first video (Fig. 4)
  Score score = Score::forward_floor;
  double eps = 1e-8;                    ///< see `ScoreOptions`
  std::string degradation = "bicubic";  ///< the name of `clip.pipeline`
  ClipSettings clip;
  std::string device;     ///< empty: all GPUs, or the CPU
  std::string precision;  ///< as `precision_from` takes it
  int threads = 0;
  data::DatasetOptions dataset = {};  ///< how `videos` is read
  std::optional<double> timestep = {};  ///< see `RoutingModelOptions`
  /// If set, the maps are measured on these videos; an empty path takes some of `videos`.
  std::optional<std::filesystem::path> validate = {};
};

struct SkippedVideo {
  std::string name;
  std::string reason;
};

/// All that a finished run knows.
struct RouteReport {
  std::vector<RouteVideo> used;       ///< sorted by name
  std::vector<SkippedVideo> skipped;  ///< sorted by name
  std::int64_t from_earlier_run = 0;  ///< used videos whose scores were there before
  std::vector<std::string> patterns;  ///< those scored, without "global"
  at::Tensor scores;                  ///< means over the videos (router.h)
  /// The first map's attention FLOPs on these clips, as a fraction of all-global. Not computed for
  /// Algorithm 1 on the default patterns.
  std::optional<double> flops_fraction;
  /// For each of `patterns`, the fraction of all pairs that its executor computes on this device.
  std::vector<double> computed_pairs;
  std::vector<nn::HeadMap> maps;      ///< one for each `rho`, or that of the other policy
  at::Tensor attention_maps;          ///< `[layers, heads, side, side]`, if asked for
  std::optional<ScoreComparison> comparison;  ///< none for `Score::output`
  std::optional<Validation> validation;
  std::optional<Stability> stability;
  std::string model_name;
  bool model_is_trained = false;
  std::string latent;  ///< what the transformer started from: "encoder" or "projector"
  std::string device;
  std::string precision;
  double seconds = 0;
};

/// Routing on videos: one pass with all heads global, then the map and what is written beside it
/// (`write_results`). The scores of each video are kept in `out`, and an interrupted run resumes
/// from them. Throws `oasis::Error`.
RouteReport route(const RouteOptions& options);

/// Validates the head map in `file` on `options.videos` without scoring any head, and writes
/// validation.txt to `options.out`. The report has no scores. Throws `oasis::Error`.
RouteReport measure_map(const std::filesystem::path& file, const RouteOptions& options);

}  // namespace oasis::routing
