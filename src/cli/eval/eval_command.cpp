// The oasis-eval command: it provides the metrics' weights, and runs the requested mode.

#include "cli/eval/eval_command.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "cli/eval/eval_modes.h"
#include "cli/eval/eval_options.h"
#include "convert/download_weights.h"
#include "core/interrupt.h"
#include "core/program.h"
#include "eval/iqa/iqa_metrics.h"
#include "eval/metric.h"
#include "eval/weights.h"
#include "oasis/cli/eval.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::cli {
namespace {

/// The catalogue entries that `--download-weights` installs. A `--weights` folder is never changed.
std::vector<std::string> weights_to_download(const eval::EvaluationOptions& asked) {
  if (asked.weights.empty()) return eval::weights_of(asked.metrics, asked.protocol);
  eval::WeightFolder own(asked.weights, /*checked=*/false);
  for (const std::string& name : asked.metrics) {
    for (const auto& file : eval::metric_named(name, asked.protocol).files) {
      if (!own.find(file).path.empty()) continue;
      throw Error(
          ExitCode::usage,
          fmt::format(
              "--download-weights does not write to --weights {}, which lacks {}: omit --weights; "
              "OASIS_MODELS_DIR sets where weights are installed",
              asked.weights.string(), file.names.front()));
    }
  }
  return {};
}

/// Gives the default metrics of the plain protocol a warping error that needs no weights.
void add_ewarp_without_raft(EvalOptions& options) {
  eval::EvaluationOptions& evaluation = options.evaluation;
  const eval::Metric ewarp = eval::metric_named("ewarp", evaluation.protocol);
  if (!options.default_metrics || evaluation.protocol.name != "plain" || ewarp.files.empty())
    return;
  if (ewarp.needs_reference && options.reference.empty() && options.sets.datasets.empty()) return;
  eval::WeightFolder weights(evaluation.weights, /*checked=*/false);
  if (weights.find(ewarp.files.front()).path.empty())
    evaluation.metrics.emplace_back(eval::kEwarpByDis);
}

}  // namespace

int run_eval(int argc, char** argv) {
  EvalOptions options;
  const EvalMode mode = parse_eval_options(argc, argv, options);
  if (mode == EvalMode::nothing) return 0;
  install_interrupt_handlers();
  std::vector<std::string> weights;
  if (options.download) weights = weights_to_download(options.evaluation);
  if (mode == EvalMode::download) {
    // The names of IQA-PyTorch come last, so this tests for any metric of ours.
    if (!options.evaluation.metrics.front().starts_with(eval::kIqaPrefix)) {
      convert::download_weights(weights);
    }
    return static_cast<int>(eval::prepare_iqa_metrics(options.evaluation));
  }
  auto download = ExitCode::done;
  try {
    if (options.download) convert::install_weights(weights);
  } catch (const Error& error) {
    throw_if_interrupted();
    log::error("{}", error.what());
    download = error.code();
  }
  add_ewarp_without_raft(options);
  const ExitCode code = run_eval_mode(mode, options);
  return static_cast<int>(download == ExitCode::done ? code : download);
}

int eval_main(int argc, char** argv) {
  return run_program([&] { return run_eval(argc, argv); }, kEvalMemoryHint);
}

}  // namespace oasis::cli
