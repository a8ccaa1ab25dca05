#pragma once

#include <functional>

#include "nn/self_check/comparison.h"
#include "nn/self_check/verdict_cache.h"

namespace oasis::nn::self_check {

/// The GPU, as far as `run_checks` needs it.
struct Subject {
  /// Runs a kernel and compares its results.
  std::function<Deviation(CudaKernel)> check;
  /// Waits for the GPU, and throws if it is no longer usable.
  std::function<void()> synchronise;
  /// Whether the kernels of `KernelGroup::large_model` can run; if not, they get no verdict.
  bool runs_large_models = true;
  /// Whether `check` knows the kernels of `KernelGroup::frame`; if not, they get no verdict.
  bool checks_frame_kernels = true;
};

/// Checks every kernel that `known` has no verdict for, stores all verdicts and returns them.
///
/// A kernel fails if its result is wrong or it throws. Running out of memory says nothing about the
/// kernel and is rethrown. A kernel that ruins the CUDA context, as an illegal access does, leaves
/// nothing to fall back to in this process: it is recorded for the next, and `oasis::Error` says
/// so.
Verdicts run_checks(const Subject& subject, Verdicts known, const VerdictCache& cache);

}  // namespace oasis::nn::self_check
