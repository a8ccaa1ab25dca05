#pragma once

#include <filesystem>
#include <functional>
#include <string>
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

/// Called after each set is scored. `code` is its `metrics_exit_code`.
using SetScored = std::function<void(const SetResult& set, ExitCode code)>;

/// Upscales every set into `output`/SET/, unloads the model, and scores the outputs. Writes
/// SET.json and SET.csv for each set and summary.csv into `output`. A clip that cannot be upscaled
/// or scored has an `error`. Throws `oasis::Error` for failures that affect all clips.
std::vector<SetResult> evaluate_model(const ModelEvaluation& job, EvaluationOptions options,
                                      const SetScored& scored);

}  // namespace oasis::eval
