#pragma once

#include <string>
#include <vector>

#include "oasis/eval/evaluator.h"
#include "oasis/model/tile_plan.h"

namespace oasis::eval {

/// What was found in a pair that may be scored.
struct PairCheck {
  int output_matrix = 0;  ///< The output must be decoded with this colour matrix, unless it is 0.
  std::string note = {};  ///< The note that records `output_matrix` in the clip's result.
  std::vector<std::string> warnings = {};
};

/// Checks on a few frames whether an output differs from its reference in frame offset, crop, scale
/// or colour matrix. `scored` has the size, length and notes with which the pair is scored. Throws
/// `oasis::Error` (unreadable_input) if the scores would be wrong, and the user has not asked for
/// them explicitly.
PairCheck check_pair(const ClipPair& pair, const EvaluationOptions& options,
                     const ClipResult& scored);

/// The part of `check_pair` that looks for misalignment, for an output of `size`. Returns the
/// warnings of a misaligned pair that is scored anyway.
std::vector<std::string> check_alignment(ClipPair pair, const EvaluationOptions& options,
                                         const ClipResult& scored, model::Size size);

}  // namespace oasis::eval
