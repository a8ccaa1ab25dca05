#include "core/gpu_memory.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <new>
#include <string_view>

#include "oasis/core/error.h"
#ifdef OASIS_WITH_CUDA
#include <ATen/Context.h>
#include <c10/core/AllocatorConfig.h>
#include <c10/cuda/CUDACachingAllocator.h>
#include <c10/cuda/CUDAException.h>
#include <c10/cuda/CUDAGuard.h>
#include <cuda_runtime_api.h>
#endif

namespace oasis {

GpuMemory claim_gpu_memory(c10::Device device) {
#ifdef OASIS_WITH_CUDA
  if (device.is_cuda()) {
    namespace allocator = c10::cuda::CUDACachingAllocator;
    // Left to the driver, which loads the code of kernels when they are first launched.
    constexpr std::int64_t for_driver = std::int64_t{128} << 20;
    at::globalContext().lazyInitDevice(c10::kCUDA);
    const c10::cuda::CUDAGuard guard(device);
    const c10::DeviceIndex index = guard.current_device().index();
    // A tensor that outlives a tile must not take part of a large cached block: the rest could
    // neither serve the next tile nor be freed. A user's PYTORCH_ALLOC_CONF has priority.
    if (c10::CachingAllocator::getAllocatorSettings().empty()) {
      c10::CachingAllocator::setAllocatorSettings("max_split_size_mb:64");
    }
    allocator::emptyCache();
    std::size_t free_bytes = 0, total_bytes = 0;
    C10_CUDA_CHECK(cudaMemGetInfo(&free_bytes, &total_bytes));
    const auto unused = static_cast<std::int64_t>(free_bytes);
    const auto total = static_cast<std::int64_t>(total_bytes);
    const auto stats = allocator::getDeviceStats(index);
    const std::int64_t reserved = stats.reserved_bytes.front().current;
    const std::int64_t available = std::max<std::int64_t>(0, unused - for_driver);
    allocator::setMemoryFraction(
        std::min(1.0, static_cast<double>(reserved + available) / static_cast<double>(total)),
        index);
    return {stats.allocated_bytes.front().current, available,
            std::max<std::int64_t>(0, total - unused - reserved)};
  }
#endif
  throw Error(fmt::format("the memory of '{}' is not known", device.str()));
}

bool is_out_of_memory(const std::exception& error) {
  if (dynamic_cast<const Error*>(&error) != nullptr) return false;
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return true;
  if (dynamic_cast<const c10::OutOfMemoryError*>(&error) != nullptr) return true;
  const std::string_view what = error.what();
  // The wording of CUDA, OpenCV, LibTorch's CPU allocator, cuBLAS and cuDNN.
  return std::ranges::any_of(
      std::array{"out of memory", "not enough memory", "Insufficient memory",
                 "can't allocate memory", "_ALLOC_FAILED", "_ALLOCATION_FAILED"},
      [&](const char* text) { return what.find(text) != std::string_view::npos; });
}

}  // namespace oasis
