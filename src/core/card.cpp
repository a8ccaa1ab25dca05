#include "core/card.h"

#include <fmt/format.h>

#ifdef OASIS_WITH_CUDA
#include <ATen/cuda/CUDAContext.h>
#endif

namespace oasis {

CardUse card_use(int major, int minor) {
  if (major >= 8) return CardUse::kernels;
  return major == 7 && minor >= 5 ? CardUse::operations : CardUse::nothing;
}

CardUse card_use([[maybe_unused]] c10::Device device) {
#ifdef OASIS_WITH_CUDA
  const c10::DeviceIndex index = device.has_index() ? device.index() : c10::DeviceIndex{0};
  if (index < at::cuda::device_count()) {
    const auto* card = at::cuda::getDeviceProperties(index);
    return card_use(card->major, card->minor);
  }
#endif
  return CardUse::kernels;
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
