#pragma once

namespace oasis::cli {

/// Runs the command line of `oasis-infer` in this process, so that it can use the attention
/// patterns and adapters that your program has registered. The options `--like` and `--devices`
/// start no other process, so they can use them too.
///
/// `argv[0]` is ignored. Errors are printed, not thrown, and the result is the exit code. Return
/// that code from `main` at once, because the call installs signal handlers and makes the process
/// exit without destroying static objects.
int infer_main(int argc, char** argv);

}  // namespace oasis::cli
