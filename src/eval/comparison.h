#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "eval/compare/seed_means.h"
#include "oasis/eval/results.h"

namespace oasis::eval {

/// A single clip is named after its output file, so two methods give it different names. This
/// renames it like the other methods' clip that has the same reference, or that also has none.
void match_single_clips(std::vector<EvaluationResult>& methods);

/// Replaces equal `names` by the parts in which their `paths` differ: a/UDM10 and b/UDM10 become
/// "a" and "b". The paths are absolute and have no trailing slash.
void name_methods_apart(std::vector<std::string>& names,
                        const std::vector<std::filesystem::path>& paths);

/// A comparison whose methods are means over seeds. Its lists have an entry for each method.
struct SeedComparison : Comparison {
  std::vector<std::vector<SeedMeans>> seeds;
  std::vector<bool> has_other_frames;  ///< see `find_other_frames`
};

/// Each method against the first, clip by clip, metric by metric: the clips that all methods have
/// scored. The means are restricted to these clips, and the differences to their finite scores.
/// Consecutive results of one name are seeds of a method. What not all have is in the notes.
/// Throws as `omit_incomparable_metrics` and `find_other_frames` do.
SeedComparison compare(std::vector<EvaluationResult> results, bool allows_other_frames = false);

/// Returns the mean, the interval and the wins of the finite `differences`.
PairedDifference summarise_differences(const MetricInfo& metric, const std::string& method,
                                       std::vector<double> differences);

}  // namespace oasis::eval
