#include "nn/self_check/run_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <string>

#include "core/gpu_memory.h"
#include "oasis/core/error.h"

namespace oasis::nn::self_check {
namespace {

std::string failure_of(const Subject& subject, CudaKernel kernel) {
  try {
    const Deviation worst = subject.check(kernel);
    return worst.acceptable() ? std::string() : worst.description;
  } catch (const std::exception& error) {
    if (is_out_of_memory(error)) throw;
    const auto* ours = dynamic_cast<const Error*>(&error);
    const ExitCode code = ours != nullptr ? ours->code() : ExitCode::failed;
    if (code == ExitCode::interrupted || code == ExitCode::terminated) throw;
    const std::string message = error.what();
    // CUDA reports this text when there is not enough VRAM to load a kernel.
    if (message.find("out of memory") != std::string::npos) throw;
    return fmt::format("error: {}", message.substr(0, message.find('\n')));
  }
}

bool is_usable(const Subject& subject) {
  try {
    subject.synchronise();
    return true;
  } catch (const std::exception&) {
    return false;
  }
}

}  // namespace

Verdicts run_checks(const Subject& subject, Verdicts known, const VerdictCache& cache) {
  const auto is_settled = [&](const KernelRecord& each) {
    return known.contains(each.kernel) || (subject.kernels & bit_of(each.kernel)) == 0;
  };
  if (std::ranges::all_of(kCudaKernels, is_settled)) return known;
  subject.synchronise();  // an error of earlier work must not be blamed on a kernel
  for (const KernelRecord& each : kCudaKernels) {
    if (is_settled(each)) continue;
    const std::string failure = failure_of(subject, each.kernel);
    known[each.kernel] = failure;
    if (failure.empty() || is_usable(subject)) continue;
    const char* remedy =
        cache.store(known) ? "run the command again, and LibTorch's operators will replace it"
                           : "set XDG_CACHE_HOME to a writable folder, so that this is remembered "
                             "and LibTorch's operators can replace it";
    throw Error(fmt::format("CUDA kernel {} crashed in its self-check ({}): {}", each.name, failure,
                            remedy));
  }
  cache.store(known);
  return known;
}

}  // namespace oasis::nn::self_check
