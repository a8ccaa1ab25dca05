#pragma once

#include <filesystem>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// A single clip is named after its output file, so two methods give it different names. This
/// renames it like the other methods' clip that has the same reference, or that also has none.
void match_single_clips(std::vector<EvaluationResult>& methods);

/// Renames methods that share a name after the parts in which their `paths` differ: a/UDM10 and
/// b/UDM10 become "a" and "b". The paths are absolute and have no trailing slash.
void name_methods_apart(std::vector<EvaluationResult>& methods,
                        const std::vector<std::filesystem::path>& paths);

/// Each method against the first, clip by clip, metric by metric: the clips that all methods have
/// scored. The means are restricted to these clips, and the differences to their finite scores.
/// What not all have, and protocols that differ, are in the notes.
/// Throws `oasis::Error` (usage) for fewer than two methods.
Comparison compare(std::vector<EvaluationResult> methods);

}  // namespace oasis::eval
