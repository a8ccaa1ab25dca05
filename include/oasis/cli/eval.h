#pragma once

namespace oasis::cli {

/// Runs the command line of `oasis-eval` in this process, with the attention patterns that it has
/// registered.
///
/// `argv[0]` is ignored. Errors are printed, not thrown; the result is the exit code. Return it
/// from `main`: the call installs signal handlers, and the process then exits without destroying
/// static objects.
int eval_main(int argc, char** argv);

}  // namespace oasis::cli
