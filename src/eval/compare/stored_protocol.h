#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

// How to score clips so that they are comparable with a stored result.
namespace oasis::eval {

/// The settings of `result`, with `changes` as for `load_protocol`. The alignment is that of its
/// protocol, since an `--align` of the stored method says nothing about another method's clips.
Protocol stored_protocol(const EvaluationResult& result, const std::vector<std::string>& changes);

/// The names of the metrics that `result` has and this process knows, as `select_metrics` takes
/// them.
std::vector<std::string> stored_metrics(const EvaluationResult& result);

}  // namespace oasis::eval
