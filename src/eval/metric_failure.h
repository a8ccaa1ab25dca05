#pragma once

#include <exception>
#include <string>

#include "oasis/core/error.h"

namespace oasis::eval {

/// A metric has failed for a reason other than the clip, so a later run may succeed.
struct MetricFailure : Error {
  using Error::Error;
};

/// Classifies what a metric has thrown. The code is `done` if the metric has only refused its
/// input, as it always will; otherwise it is the exit code of the evaluation. Throws on a signal.
Error classify_failure(const std::exception& thrown);

/// Classifies what loading `metric` has thrown, and logs a failure. A `MetricFailure` with the code
/// `usage` is thrown on, since the command must change.
Error report_load_failure(const std::string& metric, const std::exception& thrown);

/// The exit code that reports both outcomes. Lack of memory comes first, then other failures.
ExitCode more_severe(ExitCode a, ExitCode b);

}  // namespace oasis::eval
