#pragma once

#include "oasis/routing/assignment.h"

namespace oasis::cli {

/// Runs `oasis-route` in this process, so that `--patterns` accepts the attention patterns that
/// your program has registered. If `policy` is given, it chooses each head's pattern, replacing the
/// built-in policies `--rho` and `--budget`.
///
/// `argv[0]` is ignored. Errors are printed, not thrown, and the result is the exit code. Return
/// that code from `main` at once, because the call installs signal handlers and makes the process
/// exit without destroying static objects.
int route_main(int argc, char** argv, const routing::AssignmentPolicy& policy = {});

}  // namespace oasis::cli
