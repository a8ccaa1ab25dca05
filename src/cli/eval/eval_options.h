#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "eval/compare/figure_crops.h"
#include "eval/compare/sources.h"
#include "eval/compare/study.h"
#include "eval/sets/model_evaluation.h"
#include "oasis/eval/evaluator.h"

namespace oasis::cli {

/// What a command line asks for. After `--help`, there is `nothing` left to do.
enum class EvalMode { nothing, download, clips, comparison, test_sets };

struct EvalOptions {
  eval::EvaluationOptions evaluation;
  eval::ModelEvaluation sets;  ///< Used only if `--dataset` is given.
  std::filesystem::path output, reference, input;
  /// The arguments of `--compare`, and what they are. The first one is the baseline.
  std::vector<std::string> compare;
  std::vector<eval::Source> sources;
  eval::StudyOptions study;
  eval::FigureRequest shown;  ///< Used only if `figure` is given.
  std::filesystem::path table, figure;
  std::vector<std::string> scoring_options;  ///< The given options that affect only new scores.
  std::string published;                     ///< The test set whose published results are shown.
  bool json = false;
  std::string json_file;  ///< empty: standard output
  std::filesystem::path csv, html;
  bool fresh = false;  ///< Ignore the cached results of earlier runs.
  bool download = false, default_metrics = false;

  bool prints_tables() const { return !json || !json_file.empty(); }
};

/// Parses the command line of oasis-eval. Throws `oasis::Error` (usage).
EvalMode parse_eval_options(int argc, char** argv, EvalOptions& options);

}  // namespace oasis::cli
