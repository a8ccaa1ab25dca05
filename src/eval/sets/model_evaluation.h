#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "eval/sets/set_results.h"
#include "eval/sets/set_upscaler.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// A model, the test sets to run it on, and where the outputs go.
struct ModelEvaluation {
  ModelSettings model;
  std::vector<std::filesystem::path> datasets;  ///< see `find_test_sets`
  std::filesystem::path output;
  /// The published results to show; if empty, they are selected by each set's name.
  std::string published;
  bool resume = true;         ///< keep the outputs and scores of an earlier run
  bool check_content = true;  ///< check that LQ and GT clips show the same content
};

/// A test set, with what its results show beside the scores.
struct ListedSet : TestSet {
  std::vector<PublishedRow> published;
  std::string shift;  ///< see `describe_shift`
};

/// Finds the sets of `job`, and warns of pairs that look wrong. Throws as `find_test_sets` does.
std::vector<ListedSet> list_sets(const ModelEvaluation& job, const SettingNames& names);

/// Adds the model's record, the published rows and all cautions to the scores of a set. Also
/// returns the `metrics_exit_code`.
std::pair<SetResult, ExitCode> complete_set_result(const ListedSet& set, UpscaledSet upscaled,
                                                   const infer::ModelRecord& model,
                                                   Evaluation done);

/// Writes SET.json and SET.csv into `folder`.
void write_set_results(const std::filesystem::path& folder, const SetResult& set);

/// Called after each set is scored. `code` is its `metrics_exit_code`.
using SetScored = std::function<void(const SetResult& set, ExitCode code)>;

/// Upscales every set into `output`/SET/, unloads the model, and scores the outputs. Writes
/// SET.json and SET.csv for each set and summary.csv into `output`, after setting those of another
/// model aside. A clip that cannot be upscaled or scored has an `error`. Throws `oasis::Error` for
/// failures that affect all clips.
std::vector<SetResult> evaluate_model(const ModelEvaluation& job, EvaluationOptions options,
                                      const SetScored& scored);

}  // namespace oasis::eval
