#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "eval/sets/set_results.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {

/// Like `to_text`, with tables that fit a terminal of `width` columns. 0 means no limit.
std::string to_text(const EvaluationResult& result, std::size_t width);
std::string to_text(const Comparison& comparison, std::size_t width);

/// Formats one table with the means of each set, followed by that set's published results.
std::string to_text(const std::vector<SetResult>& sets, std::size_t width);

}  // namespace oasis::eval
