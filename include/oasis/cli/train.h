#pragma once

#include "oasis/train/trainer.h"

namespace oasis::cli {

/// Runs `oasis-train` in this process, with `extensions` and the attention patterns, adapters and
/// degradation operators that your program has registered. `--gpus` and `--processes` start your
/// program again for each rank, with the arguments that `main` received. Any code before this call
/// therefore runs in every rank, and should have no side effects outside the process.
///
/// `argv[0]` is ignored. Errors are printed, not thrown, and the result is the exit code. Return
/// that code from `main` at once, because the call installs signal handlers and makes the process
/// exit without destroying static objects.
int train_main(int argc, char** argv, const train::Extensions& extensions = {});

}  // namespace oasis::cli
