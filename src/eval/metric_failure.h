#pragma once

#include <exception>
#include <string>

#include "oasis/core/error.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// A metric has failed for a reason other than the clip, so a later run may succeed.
struct MetricFailure : Error {
  using Error::Error;
};

/// The code of a registered metric has failed, and its exception is nested in this one. It ends the
/// evaluation and a training run, as it would in the user's own loop.
struct RegisteredMetricError : Error {
  using Error::Error;
};

/// What came of loading or running a metric, from the best outcome to the worst.
struct MetricOutcome {
  enum class Kind {
    done,
    refused,        ///< it cannot score this input, and never will
    wrong_weights,  ///< a weight file exists, but is not what it should be
    misused,        ///< the command or the installation must change
    failed,
    out_of_memory,
  };
  Kind kind = Kind::done;
  std::string reason = {};

  /// Whether a later run may get the score, so that the clip must not be cached.
  bool is_failure() const { return kind >= Kind::misused; }
};

/// Classifies what a metric has thrown. Throws on a signal.
MetricOutcome classify_failure(const std::exception& thrown);

/// Classifies what loading `metric` has thrown, and logs a failure. Throws `oasis::Error` (usage)
/// if the metric is misused.
MetricOutcome report_load_failure(const std::string& metric, const std::exception& thrown);

/// Sets `failure` and `wrong_weights` of `evaluation`.
void record_outcome(const MetricOutcome& outcome, Evaluation& evaluation);

/// The exit code for the recorded outcomes.
ExitCode metrics_exit_code(const Evaluation& evaluation);

/// The exit code that reports both outcomes. Lack of memory comes first, then other failures.
ExitCode more_severe(ExitCode a, ExitCode b);

}  // namespace oasis::eval
