#include "nn/cuda/kernel_device.h"

#include <ATen/cuda/CUDAContextLight.h>
#include <c10/cuda/CUDAStream.h>

#include "core/gpu_generation.h"

namespace oasis::nn {

bool on_kernel_card(const at::Tensor& x) {
  return x.is_cuda() && card_use(x.device()) != CardUse::nothing;
}

kernels::Stream kernel_stream(const at::Tensor& x) {
  return c10::cuda::getCurrentCUDAStream(x.device().index()).stream();
}

GpuLimits gpu_limits(const at::Tensor& x) {
  const auto* gpu = at::cuda::getDeviceProperties(x.device().index());
  return {gpu->multiProcessorCount, static_cast<int>(gpu->sharedMemPerBlockOptin),
          runs_tensor_core_kernels(x.device())};
}

}  // namespace oasis::nn
