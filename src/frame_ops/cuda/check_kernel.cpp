#include "frame_ops/cuda/check_kernel.h"

#include <c10/core/InferenceMode.h>

#include <map>

#include "frame_ops/custom_kernels.h"
#include "nn/cuda/check_kernel.h"
#include "nn/cuda/kernel_gate.h"

namespace oasis::frame_ops {
namespace {

constexpr nn::KernelChecks kAllChecks{check_any_kernel, /*include_frame_kernels=*/true};

}  // namespace

nn::self_check::Deviation check_any_kernel(nn::CudaKernel kernel, c10::Device device) {
#define OASIS_ROW(name, group, backward) {nn::CudaKernel::name, check_##name},
  static const std::map<nn::CudaKernel, void (*)(Trial&)> checks = {OASIS_FRAME_KERNELS(OASIS_ROW)};
#undef OASIS_ROW
  if (!checks.contains(kernel)) return nn::self_check::check_kernel(kernel, device);
  const c10::InferenceMode no_autograd;
  Trial trial(device, at::kFloat);
  checks.at(kernel)(trial);
  return trial.worst();
}

bool any_kernel_enabled(nn::CudaKernel kernel, c10::Device device) {
  return nn::kernel_enabled(kernel, device, kAllChecks);
}

std::string recheck_kernels(c10::Device device) { return nn::recheck_kernels(device, kAllChecks); }

}  // namespace oasis::frame_ops
