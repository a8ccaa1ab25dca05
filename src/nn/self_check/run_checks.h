#pragma once

#include <functional>

#include "nn/self_check/comparison.h"
#include "nn/self_check/verdict_cache.h"

namespace oasis::nn::self_check {

/// The interface through which `run_checks` uses the GPU under test.
struct Subject {
  /// Runs a kernel and compares its results with the reference.
  std::function<Deviation(CudaKernel)> check;
  /// Waits for the GPU, and throws if it is no longer usable.
  std::function<void()> synchronise;
  /// The kernels that can be checked on this GPU; the others get no verdict.
  KernelSet kernels = kAllKernels;
};

/// Checks every kernel that `known` has no verdict for, stores all verdicts and returns them.
///
/// A kernel fails if its result is wrong or it throws. An out-of-memory error says nothing about
/// the kernel and is rethrown. If a kernel corrupts the CUDA context, as an illegal access does,
/// this process cannot fall back: the failure is cached for the next run, and `oasis::Error` is
/// thrown.
Verdicts run_checks(const Subject& subject, Verdicts known, const VerdictCache& cache);

}  // namespace oasis::nn::self_check
