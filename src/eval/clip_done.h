#pragma once

#include <functional>
#include <vector>

#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// Called after each clip, so that a caller can show the progress of several tasks as one.
using ClipDone = std::function<void()>;

/// The public `evaluate`, with that callback.
Evaluation evaluate(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                    const ClipDone& clip_done);

}  // namespace oasis::eval
