#pragma once

#include <functional>
#include <string>

namespace oasis::jobs {
struct FileOptions;
}

namespace oasis::cli {

/// Handles `--like`: arranges that the model for `options` is distilled from `teacher`.
using LearnLike = std::function<void(const std::string& teacher, jobs::FileOptions& options)>;

/// The command line of `oasis-infer`; returns the exit code. `--like` is a parameter because it
/// needs the trainer, which is half of the build: `infer_main` links it, and `oasis-infer` does
/// not.
int infer_command(int argc, char** argv, const LearnLike& learn_like);

/// What a user can do when upscaling runs out of memory.
inline constexpr const char* kInferMemoryHint = "choose a smaller --chunk or --tile";

/// Does the work of `infer_command`, but throws errors instead of printing them.
int run_infer(int argc, char** argv, const LearnLike& learn_like);

}  // namespace oasis::cli
