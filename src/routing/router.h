#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "oasis/routing/assignment.h"
#include "routing/head_scores.h"
#include "routing/routing_model.h"

// Scores below are those of every head of a transformer, averaged over queries and videos:
// `[layers, heads, scores, patterns]` in float64 on the CPU.

namespace oasis::routing {

/// One head of a transformer.
struct HeadPlace {
  std::int64_t layer = 0;
  std::int64_t head = 0;
};

/// All that turns scores into the heads' patterns.
struct Router {
  Score score = Score::forward_floor;  ///< which of them is the divergence
  AssignmentPolicy policy;
  std::vector<std::string> patterns = default_patterns();  ///< along the last axis of the scores
  std::vector<double> cost = {};                           ///< as in `AssignmentProblem`

  /// Throws as `routing::assign`.
  nn::HeadPatterns assign(const at::Tensor& scores) const;
};

/// The paper's Algorithm 1, as a head map that says what decided.
nn::HeadMap make_head_map(const at::Tensor& scores, const nn::AttentionWindow& window, Score score,
                          double rho,
                          const std::vector<std::string>& patterns = default_patterns());

/// A pattern's name in sentences and plots: "intra-frame" for "intra", otherwise its name.
std::string pattern_label(const std::string& name);

/// The note of a head map: which model and clips were scored.
std::string describe_origin(const std::string& model, const std::vector<std::string>& clips);

/// The FLOPs of each of `options.patterns` as a fraction of those of global attention, both summed
/// over clips with these grids.
std::vector<double> pattern_costs(const ScoreOptions& options, const std::vector<TokenGrid>& grids);

/// The same for the pairs that each pattern's executor computes (`nn::computed_pairs`).
std::vector<double> computed_shares(const RoutingModelOptions& options, std::int64_t head_dim,
                                    const std::vector<TokenGrid>& grids);

/// The heads' patterns as numbers, `[layers, heads]`: 0 for global, p + 1 for `patterns[p]`.
at::Tensor codes_of(const nn::HeadPatterns& heads,
                    const std::vector<std::string>& patterns = default_patterns());

/// The assignments by all three scores and how far apart they are.
struct ScoreComparison {
  std::array<nn::HeadPatterns, kScores.size()> heads;  ///< by `Score`
  std::int64_t differ = 0;                             ///< heads on which not all three agree
  std::int64_t forward_reverse = 0;  ///< heads on which these two differ, and so on
  std::int64_t forward_leaked = 0;
  std::int64_t reverse_leaked = 0;
};
ScoreComparison compare_scores(const at::Tensor& scores, Router router);

}  // namespace oasis::routing
