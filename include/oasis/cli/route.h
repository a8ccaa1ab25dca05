#pragma once

#include "oasis/routing/assignment.h"

namespace oasis::cli {

/// Runs the command line of `oasis-route` in this process; `--patterns` accepts the attention
/// patterns that it has registered. A `policy` replaces `--rho` and `--budget`.
///
/// `argv[0]` is ignored. Errors are printed, not thrown; the result is the exit code. Return it
/// from `main`: the call installs signal handlers, and the process then exits without destroying
/// static objects.
int route_main(int argc, char** argv, const routing::AssignmentPolicy& policy = {});

}  // namespace oasis::cli
