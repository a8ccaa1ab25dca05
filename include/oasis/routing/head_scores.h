#pragma once

#include <string>
#include <vector>

#include "oasis/nn/head_map.h"

namespace oasis::routing {

/// The measure of how much a head's attention changes when it is restricted to fewer keys; lower
/// means less change.
enum class Score {
  /// KL(full attention || restricted attention), with probability `ScoreOptions::eps` in place of 0
  /// on the dropped keys.
  forward_floor,
  reverse,      ///< KL(restricted || full attention) = -ln(attention mass on the kept keys)
  leaked_mass,  ///< the attention mass on the dropped keys
  /// How much the pattern changes the head's contribution to the residual stream: the mean square
  /// of that change in a token, divided by the token's variance (docs/routing.md). Unlike the other
  /// scores, it also depends on the attention values V.
  output,
};

/// The OASIS paper's candidate attention patterns: "intra" (same frame) and "window" (local).
std::vector<std::string> default_patterns();

/// Parameters of the head scores.
struct ScoreOptions {
  nn::AttentionWindow window;  ///< the extent of the pattern "window" without parameters
  /// The probability that `Score::forward_floor` gives to the keys that a pattern drops, which
  /// keeps the KL divergence finite. It must be in (0, 1), and far below 1 / number of tokens.
  double eps = 1e-8;
  /// The patterns to score, without "global".
  std::vector<std::string> patterns = default_patterns();
};

}  // namespace oasis::routing
