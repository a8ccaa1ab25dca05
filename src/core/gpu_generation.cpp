#include "core/gpu_generation.h"

#include <ATen/detail/CUDAHooksInterface.h>
#include <c10/core/DeviceGuard.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "core/cuda_runtime.h"
#include "core/gpu_inventory.h"

namespace oasis {

CardUse card_use(int major, int minor) {
  if (major >= 8) return CardUse::kernels;
  return major == 7 && minor >= 5 ? CardUse::operations : CardUse::nothing;
}

CardUse card_use(c10::Device device) {
  if (const auto gpu = try_gpu_properties(device)) return card_use(gpu->major, gpu->minor);
  if (!device.is_cuda() || std::max<int>(device.index(), 0) >= gpu_count()) return CardUse::kernels;
  // This is the Python package built without CUDA kernels, which cannot query the GPU directly. The
  // hook below returns true for compute capability 8.0 and later.
  const c10::DeviceGuard guard(device);
  return at::detail::getCUDAHooks().supportsBFloat16ConvolutionWithCuDNNv8() ? CardUse::kernels
                                                                             : CardUse::operations;
}

bool runs_tensor_core_kernels(c10::Device device) { return card_use(device) == CardUse::kernels; }

std::string custom_kernels_setting() {
  const char* variable = std::getenv("OASIS_CUSTOM_KERNELS");
  std::string value = variable != nullptr ? variable : "";
  if (value == "off" || value == "OFF" || value == "0") return "off";
  if (value.empty() || value == "on" || value == "ON" || value == "1") return "on";
  return value;
}

bool has_fused_kernels(c10::Device device) {
  if (!device.is_cuda() || custom_kernels_setting() != "on") return false;
  const CardUse use = card_use(device);
  return use == CardUse::kernels || (use == CardUse::operations && built_with_cuda());
}

std::string card_note(const std::string& name, int major, int minor) {
  const CardUse use = card_use(major, minor);
  if (use == CardUse::kernels) return {};
  return fmt::format("{} (compute capability {}.{}) is {}", name, major, minor,
                     use == CardUse::operations
                         ? "older than Ampere: the custom kernels run without tensor cores"
                         : "too old for LibTorch 2.11: the CPU is used instead");
}

}  // namespace oasis
