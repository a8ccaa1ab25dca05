#pragma once

#include "oasis/train/trainer.h"

namespace oasis::cli {

/// Runs the command line of `oasis-train` in this process, with `extensions` and the attention
/// patterns that it has registered. `--gpus` and `--processes` start this program again for each
/// rank, with the arguments that `main` received, so `main` must reach this call without other side
/// effects.
///
/// `argv[0]` is ignored. Errors are printed, not thrown; the result is the exit code. Return it
/// from `main`: the call installs signal handlers, and the process then exits without destroying
/// static objects.
int train_main(int argc, char** argv, const train::Extensions& extensions = {});

}  // namespace oasis::cli
