#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "oasis/routing/assignment.h"
#include "routing/head_scores.h"
#include "routing/routing_model.h"

// In this file, `scores` holds the scores of every head of a transformer, averaged over queries and
// videos: `[layers, heads, scores, patterns]` in float64 on the CPU.

namespace oasis::routing {

/// One head of a transformer.
struct HeadPlace {
  std::int64_t layer = 0;
  std::int64_t head = 0;
};

/// The settings and the policy that assign an attention pattern to each head from its scores.
struct Router {
  Score score = Score::forward_floor;  ///< the score that is used as the divergence
  AssignmentPolicy policy;
  /// The pattern names, in the order of the last axis of the scores.
  std::vector<std::string> patterns = default_patterns();
  std::vector<double> cost = {};  ///< as in `AssignmentProblem`

  /// Throws the same errors as `routing::assign`.
  nn::HeadPatterns assign(const at::Tensor& scores) const;
};

/// Runs the paper's Algorithm 1. The returned head map also records the window, score and rho.
nn::HeadMap make_head_map(const at::Tensor& scores, const nn::AttentionWindow& window, Score score,
                          double rho,
                          const std::vector<std::string>& patterns = default_patterns());

/// A pattern's name in sentences and plots: "intra-frame" for "intra", otherwise its name.
std::string pattern_label(const std::string& name);

/// Returns the note for a head map, with the model that was scored and the number of clips. It
/// omits their names, because the map is shared with the model.
std::string describe_origin(const std::string& model, const std::vector<std::string>& clips);

/// The FLOPs of each of `options.patterns` as a fraction of those of global attention, both summed
/// over clips with these grids.
std::vector<double> pattern_costs(const ScoreOptions& options, const std::vector<TokenGrid>& grids);

/// Like `pattern_costs`, but counts the (query, key) pairs that each pattern's implementation
/// actually computes, including masked ones (`nn::computed_pairs`).
std::vector<double> computed_shares(const RoutingModelOptions& options, std::int64_t head_dim,
                                    const std::vector<TokenGrid>& grids);

/// Warns of each pattern that `score` misjudges on these grids, because it reads only the mask.
void warn_of_misjudged_patterns(const ScoreOptions& options, Score score,
                                const std::vector<TokenGrid>& grids);

/// The heads' patterns as numbers, `[layers, heads]`: 0 for global, p + 1 for `patterns[p]`.
at::Tensor codes_of(const nn::HeadPatterns& heads,
                    const std::vector<std::string>& patterns = default_patterns());

/// The attention FLOPs of `heads` as a fraction of all-global, by `router.cost`.
double flops_fraction(const nn::HeadPatterns& heads, const Router& router);

/// The assignment that each of the three scores gives, and the numbers of heads on which they
/// differ.
struct ScoreComparison {
  std::array<nn::HeadPatterns, kScores.size()> heads;  ///< indexed by `Score`
  std::int64_t differ = 0;                             ///< heads on which not all three agree
  /// This count and the next two are the heads on which the two named scores disagree.
  std::int64_t forward_reverse = 0;
  std::int64_t forward_leaked = 0;
  std::int64_t reverse_leaked = 0;
};
ScoreComparison compare_scores(const at::Tensor& scores, Router router);

}  // namespace oasis::routing
