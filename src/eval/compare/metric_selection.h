#pragma once

#include <string>
#include <vector>

#include "eval/compare/sources.h"
#include "oasis/eval/results.h"

// Applies `--metrics` to finished scores. The names are those of `select_metrics`, and an empty
// list selects everything.
namespace oasis::eval {

/// Reads the results files of `sources`, and returns the keys of the registered metrics in them.
std::vector<std::string> stored_custom_metrics(const std::vector<Source>& sources);

/// Removes the scores of all other metrics.
void keep_metrics(EvaluationResult& result, const std::vector<std::string>& names);

/// Does so in all results, and removes the test sets on which no source has a metric left. Warns of
/// names that no source has, and throws `oasis::Error` (usage) if that holds for all of them.
void keep_metrics(std::vector<Source>& sources, const std::vector<std::string>& names);

}  // namespace oasis::eval
