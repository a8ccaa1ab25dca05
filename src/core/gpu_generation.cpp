#include "core/gpu_generation.h"

#include <fmt/format.h>

#include "core/cuda_runtime.h"

namespace oasis {

CardUse card_use(int major, int minor) {
  if (major >= 8) return CardUse::kernels;
  return major == 7 && minor >= 5 ? CardUse::operations : CardUse::nothing;
}

CardUse card_use(c10::Device device) {
  const auto gpu = try_gpu_properties(device);
  return gpu ? card_use(gpu->major, gpu->minor) : CardUse::kernels;
}

std::string card_note(const std::string& name, int major, int minor) {
  const CardUse use = card_use(major, minor);
  if (use == CardUse::kernels) return {};
  return fmt::format("{} (compute capability {}.{}) is {}", name, major, minor,
                     use == CardUse::operations
                         ? "older than Ampere: transformers run without the custom kernels"
                         : "too old for LibTorch 2.11: the CPU is used instead");
}

}  // namespace oasis
