#include "nn/cuda/check_kernel.h"

#include <c10/core/InferenceMode.h>

#include <map>

#include "nn/cuda/kernel_gate.h"
#include "nn/cuda/trial.h"

namespace oasis::nn {

self_check::Deviation self_check::check_kernel(CudaKernel kernel, c10::Device device) {
#define OASIS_ROW(name, group, backward) {CudaKernel::name, check_##name},
  static const std::map<CudaKernel, void (*)(Trial&)> checks = {OASIS_NETWORK_KERNELS(OASIS_ROW)};
#undef OASIS_ROW
  const c10::InferenceMode no_autograd;
  Deviation worst;
  for (const at::ScalarType dtype : {at::kBFloat16, at::kHalf, at::kFloat}) {
    Trial trial(device, dtype);
    checks.at(kernel)(trial);
    if (trial.worst().ratio > worst.ratio) worst = trial.worst();
    if (!worst.acceptable()) break;
  }
  return worst;
}

bool kernel_enabled(CudaKernel kernel, c10::Device device) {
  return kernel_enabled(kernel, device,
                        {self_check::check_kernel, /*include_frame_kernels=*/false});
}

}  // namespace oasis::nn
