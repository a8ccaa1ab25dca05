#pragma once

#include "cli/eval/eval_options.h"
#include "oasis/core/error.h"

namespace oasis::cli {

/// Scores or compares clips as `mode` says, and writes the results.
ExitCode run_eval_mode(EvalMode mode, const EvalOptions& options);

}  // namespace oasis::cli
