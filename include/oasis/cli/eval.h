#pragma once

namespace oasis::cli {

/// Runs `oasis-eval` in this process, with the attention patterns, adapters and metrics that your
/// program has registered.
///
/// `argv[0]` is ignored. Errors are printed, not thrown, and the result is the exit code. Return
/// that code from `main` at once, because the call installs signal handlers and makes the process
/// exit without destroying static objects.
int eval_main(int argc, char** argv);

}  // namespace oasis::cli
