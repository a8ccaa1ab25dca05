#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "eval/sets/set_results.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {

inline constexpr const char* kDirections = "(+: higher is better, -: lower is better)\n";

/// The metrics that at least one clip has.
std::vector<MetricInfo> filled_columns(const EvaluationResult& result);

/// Formats differences that are paired by `unit`, "clip" or "seed".
std::string differences_table(const std::vector<PairedDifference>& differences, const char* unit,
                              std::size_t width);

/// Formats the notes of a comparison and the warnings of its methods, each after `prefix`.
std::string comparison_notes(const Comparison& comparison, const std::string& prefix);

/// Like `to_text`, with tables that fit a terminal of `width` columns. 0 means no limit.
std::string to_text(const EvaluationResult& result, std::size_t width);
std::string to_text(const Comparison& comparison, std::size_t width);

/// Formats one table with the means of each set, followed by that set's published results.
std::string to_text(const std::vector<SetResult>& sets, std::size_t width);

}  // namespace oasis::eval
