#include "core/gpu_memory.h"

#include <ATen/Context.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <c10/core/DeviceGuard.h>
#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <new>
#include <string_view>

#include "core/cuda_runtime.h"
#include "oasis/core/error.h"

namespace oasis {

GpuMemory claim_gpu_memory(c10::Device device) {
  if (!device.is_cuda() || !at::hasCUDA()) {
    throw Error(fmt::format("the memory of '{}' is not known", device.str()));
  }
  // This much VRAM is left to the driver, which loads each kernel's code at its first launch.
  constexpr std::int64_t for_driver = std::int64_t{128} << 20;
  at::globalContext().lazyInitDevice(c10::kCUDA);
  const c10::DeviceGuard guard(device);
  const c10::DeviceIndex index = guard.current_device().index();
  c10::DeviceAllocator& allocator = *c10::getDeviceAllocator(c10::kCUDA);
  allocator.emptyCache();
  const auto [free_bytes, total_bytes] = allocator.getMemoryInfo(index);
  const auto unused = static_cast<std::int64_t>(free_bytes);
  const auto total = static_cast<std::int64_t>(total_bytes);
  const auto stats = allocator.getDeviceStats(index);
  const std::int64_t reserved = stats.reserved_bytes.front().current;
  const std::int64_t available = std::max<std::int64_t>(0, unused - for_driver);
  limit_gpu_memory(
      index, std::min(1.0, static_cast<double>(reserved + available) / static_cast<double>(total)));
  return {stats.allocated_bytes.front().current, available,
          std::max<std::int64_t>(0, total - unused - reserved)};
}

bool is_out_of_memory(const std::exception& error) {
  if (dynamic_cast<const Error*>(&error) != nullptr) return false;
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return true;
  if (dynamic_cast<const c10::OutOfMemoryError*>(&error) != nullptr) return true;
  const std::string_view what = error.what();
  // These are the messages of CUDA, OpenCV, LibTorch's CPU allocator, cuBLAS and cuDNN.
  return std::ranges::any_of(
      std::array{"out of memory", "not enough memory", "Insufficient memory",
                 "can't allocate memory", "_ALLOC_FAILED", "_ALLOCATION_FAILED"},
      [&](const char* text) { return what.find(text) != std::string_view::npos; });
}

}  // namespace oasis
