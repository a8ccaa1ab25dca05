#pragma once

#include <string>
#include <vector>

#include "oasis/nn/head_map.h"

namespace oasis::routing {

/// How the loss of restricting a head to fewer keys is measured. With p the attention of a query
/// and m its mass on the keys that would be left; smaller means that less is lost.
enum class Score {
  forward_floor,  ///< KL(p || p restricted), with eps instead of 0 on the keys left out
  reverse,        ///< KL(p restricted || p) = -ln m
  leaked_mass,    ///< 1 - m
};

/// The candidates of the paper's Algorithm 1: "intra" and "window".
std::vector<std::string> default_patterns();

/// What the scores depend on beside queries and keys.
struct ScoreOptions {
  nn::AttentionWindow window;  ///< of the pattern "window" without parameters
  /// Floor of `Score::forward_floor`; far below 1 / number of tokens, above 0 and below 1.
  double eps = 1e-8;
  std::vector<std::string> patterns = default_patterns();  ///< to score, without "global"
};

}  // namespace oasis::routing
