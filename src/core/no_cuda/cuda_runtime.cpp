#include "core/cuda_runtime.h"

namespace oasis {

bool built_with_cuda() { return false; }

std::string cudnn_version() { return {}; }

void refuse_old_cudnn() {}

std::optional<GpuProperties> try_gpu_properties(c10::Device) { return std::nullopt; }

void limit_gpu_fragmentation(c10::Device) {}

void limit_gpu_memory(c10::DeviceIndex, double) {}

double gpu_memory_limit(c10::DeviceIndex) { return 1; }

bool try_pin_pages(void*, std::size_t, c10::Device) { return false; }

void unpin_pages(void*) {}

}  // namespace oasis
