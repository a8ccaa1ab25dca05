#pragma once

#include "oasis/routing/assignment.h"

namespace oasis::cli {

/// Runs the command line of `oasis-route` in this process, so that `--patterns` accepts the
/// attention patterns that your program has registered. If `policy` is given, it assigns the
/// patterns to the heads, in place of `--rho` or `--budget`.
///
/// `argv[0]` is ignored. Errors are printed, not thrown, and the result is the exit code. Return
/// that code from `main` at once, because the call installs signal handlers and makes the process
/// exit without destroying static objects.
int route_main(int argc, char** argv, const routing::AssignmentPolicy& policy = {});

}  // namespace oasis::cli
