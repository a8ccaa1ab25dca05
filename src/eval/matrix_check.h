#pragma once

#include <string>

#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// Returns a warning with a remedy if the colour matrix of one clip was guessed, and the other
/// clip's matrix makes a few frames agree clearly better. Beside an RGB clip, BT.601 and BT.709 are
/// tried. Otherwise returns an empty string. `scored` is the result of `pair` under `options`.
std::string describe_wrong_matrix(const ClipPair& pair, const EvaluationOptions& options,
                                  const ClipResult& scored);

}  // namespace oasis::eval
