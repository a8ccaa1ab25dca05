#pragma once

namespace oasis::cli {

/// What a user can do when an evaluation runs out of memory.
inline constexpr const char* kEvalMemoryHint =
    "omit the metrics that use neural networks, or lower --threads; with --model, choose a smaller "
    "--chunk or --tile";

/// Does the work of `eval_main`, but throws errors instead of printing them.
int run_eval(int argc, char** argv);

}  // namespace oasis::cli
