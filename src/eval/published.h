#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// Published numbers of a test set (`configs/published/*.yaml` in `folder`): all rows of that set,
/// file by file in order of their names. Throws `oasis::Error` (usage) for a set that no file has,
/// naming those there are, and for a file with unknown keys.
std::vector<PublishedRow> published_rows(const std::filesystem::path& folder,
                                         const std::string& set);

/// The same, but empty for a set that no file has.
std::vector<PublishedRow> find_published_rows(const std::filesystem::path& folder,
                                              const std::string& set);

/// Returns the number of clips that the published rows of `result` cover, or 0 if it is not known.
std::size_t published_clip_count(const EvaluationResult& result);

/// Returns a warning if the means of `result` cover another number of clips than its published rows
/// do. Otherwise returns an empty string.
std::string describe_other_clip_count(const EvaluationResult& result);

/// Fits the published rows of `result` to how it was scored, and may be called again. The papers'
/// DOVER moves to the column without antialiasing. If the number of clips differs, the rows are
/// marked as not comparable, and a warning is logged and recorded.
void fit_published_rows(EvaluationResult& result);

}  // namespace oasis::eval
