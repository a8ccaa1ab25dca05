#include "eval/metric_failure.h"

#include <fmt/format.h>

#include "core/gpu_memory.h"
#include "core/interrupt.h"
#include "oasis/core/log.h"

namespace oasis::eval {

MetricOutcome classify_failure(const std::exception& thrown) {
  using enum MetricOutcome::Kind;
  throw_if_interrupted();
  const auto* error = dynamic_cast<const Error*>(&thrown);
  if (error != nullptr ? error->code() == ExitCode::out_of_memory : is_out_of_memory(thrown)) {
    return {out_of_memory,
            "not enough memory; free some, or choose another --device or fewer metrics"};
  }
  const std::string text = thrown.what();
  if (error == nullptr) return {failed, text.substr(0, text.find('\n'))};
  if (dynamic_cast<const MetricFailure*>(error) == nullptr) return {refused, text};
  return {error->code() == ExitCode::usage ? misused : failed, text};
}

MetricOutcome report_load_failure(const std::string& metric, const std::exception& thrown) {
  using enum MetricOutcome::Kind;
  MetricOutcome outcome = classify_failure(thrown);
  if (outcome.kind == misused) {
    throw Error(ExitCode::usage, fmt::format("the metric {}: {}", metric, outcome.reason));
  }
  if (outcome.kind == refused) outcome.kind = wrong_weights;  // They are the loader's only input.
  if (outcome.is_failure()) log::error("cannot load {}: {}", metric, outcome.reason);
  return outcome;
}

void record_outcome(const MetricOutcome& outcome, Evaluation& evaluation) {
  using enum MetricOutcome::Kind;
  if (outcome.kind == wrong_weights) evaluation.wrong_weights = true;
  if (!outcome.is_failure()) return;
  const ExitCode code = outcome.kind == misused  ? ExitCode::usage
                        : outcome.kind == failed ? ExitCode::failed
                                                 : ExitCode::out_of_memory;
  evaluation.failure = more_severe(evaluation.failure, code);
}

ExitCode metrics_exit_code(const Evaluation& evaluation) {
  return more_severe(evaluation.failure,
                     evaluation.wrong_weights ? ExitCode::batch_partly_failed : ExitCode::done);
}

ExitCode more_severe(ExitCode a, ExitCode b) {
  for (const ExitCode code :
       {ExitCode::out_of_memory, ExitCode::failed, ExitCode::unreadable_input}) {
    if (a == code || b == code) return code;
  }
  return a == ExitCode::done ? b : a;
}

}  // namespace oasis::eval
