#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

// Decides which scores may stand side by side.
namespace oasis::eval {

/// Whether two results have the same settings for their common metrics, and the same content,
/// frames and crops of their common clips.
bool is_scored_alike(const EvaluationResult& a, const EvaluationResult& b);

/// Removes each metric that two of `results` scored with different settings, weights or
/// definitions, and names it in `notes`. Throws `oasis::Error` (usage) if no metric is left.
void omit_incomparable_metrics(std::vector<EvaluationResult>& results,
                               std::vector<std::string>& notes);

/// Names in `notes` each registered metric that several of `results` have, if its value on the
/// fixed pair of frames is unknown for one of them.
void note_unknown_definitions(const std::vector<EvaluationResult>& results,
                              std::vector<std::string>& notes);

/// Returns for each result whether it covers less of some clip than another result does, or other
/// frames of it, or has another reference or LQ input for it than an earlier result, and says so in
/// `notes`. Unless `is_allowed`, throws `oasis::Error` (usage) instead.
std::vector<bool> find_other_frames(const std::vector<EvaluationResult>& results, bool is_allowed,
                                    std::vector<std::string>& notes);

/// Returns the values of the `published` rows that are comparable with `scored`, and says in
/// `notes` what is left out. A method that several tables list gets the row of the last one.
std::vector<PublishedRow> comparable_rows(std::vector<PublishedRow> published,
                                          const std::vector<EvaluationResult>& scored,
                                          std::vector<std::string>& notes);

}  // namespace oasis::eval
