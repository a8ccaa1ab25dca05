#pragma once

#include <string>
#include <vector>

#include "oasis/nn/head_map.h"

namespace oasis::routing {

/// The measure of how much a head's attention changes when it is restricted to fewer keys; lower
/// means less change. Below, p is a query's attention distribution and m its mass on the kept keys.
enum class Score {
  forward_floor,  ///< KL(p || p restricted), with eps instead of 0 on the keys left out
  reverse,        ///< KL(p restricted || p) = -ln m
  leaked_mass,    ///< 1 - m
  /// The mean square of the change that the head adds to a token of the residual stream, over that
  /// token's variance (docs/routing.md). Unlike the others, it depends on the head's values.
  output,
};

/// The candidate patterns of the paper's Algorithm 1: "intra" and "window".
std::vector<std::string> default_patterns();

/// Parameters of the head scores.
struct ScoreOptions {
  nn::AttentionWindow window;  ///< the extent of the pattern "window" without parameters
  /// The floor of `Score::forward_floor`. It must be in (0, 1), and far below 1 / number of tokens.
  double eps = 1e-8;
  /// The patterns to score, without "global".
  std::vector<std::string> patterns = default_patterns();
};

}  // namespace oasis::routing
