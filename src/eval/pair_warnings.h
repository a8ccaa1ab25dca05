#pragma once

#include <vector>

#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// Logs and records warnings of scored clips that seem to differ from their references in frame
/// offset, crop, scale or colour matrix. `result` has one clip for each pair. No score changes.
void warn_of_unfair_pairs(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                          EvaluationResult& result);

}  // namespace oasis::eval
