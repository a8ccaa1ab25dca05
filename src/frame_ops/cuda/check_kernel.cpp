#include "frame_ops/cuda/check_kernel.h"

#include <c10/core/InferenceMode.h>

#include <map>

#include "frame_ops/cuda/check_frame_kernels.h"
#include "frame_ops/cuda/check_temporal_kernels.h"
#include "nn/cuda/check_kernel.h"

namespace oasis::frame_ops {

nn::self_check::Deviation check_any_kernel(nn::CudaKernel kernel, c10::Device device) {
  if (kernel_group(kernel) != nn::KernelGroup::frame) {
    return nn::self_check::check_kernel(kernel, device);
  }
  static const std::map<nn::CudaKernel, void (*)(Trial&)> checks = {
      {nn::CudaKernel::overflow_guard, check_overflow_guard},
      {nn::CudaKernel::yuv420, check_yuv420},
      {nn::CudaKernel::color_fix, check_color_fix},
      {nn::CudaKernel::optical_flow, check_optical_flow},
      {nn::CudaKernel::stabiliser, check_stabiliser}};
  const c10::InferenceMode no_autograd;
  Trial trial(device, at::kFloat);
  checks.at(kernel)(trial);
  return trial.worst();
}

}  // namespace oasis::frame_ops
