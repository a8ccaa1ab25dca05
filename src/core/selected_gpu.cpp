#include "core/selected_gpu.h"

#include <c10/core/impl/VirtualGuardImpl.h>

#include <atomic>

namespace oasis {
namespace {

std::atomic<c10::DeviceIndex> selected_gpu_index{-1};

}  // namespace

void select_gpu(c10::Device device) {
  selected_gpu_index = device.is_cuda() ? device.index() : c10::DeviceIndex{-1};
  use_selected_gpu();
}

void use_selected_gpu() {
  const c10::DeviceIndex index = selected_gpu_index;
  if (index >= 0) c10::impl::VirtualGuardImpl(c10::kCUDA).setDevice({c10::kCUDA, index});
}

}  // namespace oasis
