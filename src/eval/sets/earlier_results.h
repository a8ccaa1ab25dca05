#pragma once

#include <filesystem>
#include <vector>

#include "eval/sets/model_evaluation.h"

// Deals with what earlier commands have left in an output folder.
namespace oasis::eval {

/// Lists the SET.json of a run, or of the `--output` folder of `--dataset`. The latter may also
/// hold other reports, and a folder of clips may hold the results of scoring it.
std::vector<std::filesystem::path> list_set_files(const std::filesystem::path& folder,
                                                  bool is_of_run);

/// Moves the scores of another model than `model` from `output` into a new subfolder earlier-N:
/// SET.json and SET.csv of every set, even if it is not among `sets`, and summary.csv. Throws
/// `oasis::Error` if a file cannot be moved.
void set_other_results_aside(const std::filesystem::path& output,
                             const std::vector<ListedSet>& sets, const infer::ModelRecord& model);

/// Releases up to 0.14.0 stored the output for a clip such as GT/calendar under that whole name.
/// This gives such outputs in `folder` their present names, so that they are reused or replaced.
void rename_earlier_clips(const TestSet& set, const std::filesystem::path& folder);

}  // namespace oasis::eval
