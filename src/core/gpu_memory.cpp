#include "core/gpu_memory.h"

#include <ATen/Context.h>
#include <ATen/core/CachingHostAllocator.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <c10/core/DeviceGuard.h>
#include <c10/util/Exception.h>
#include <fmt/format.h>
#include <malloc.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <mutex>
#include <new>
#include <string_view>
#include <utility>

#include "core/cuda_runtime.h"
#include "core/memory.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

/// A GPU's memory limit before `claim_gpu_memory` replaced it, and after.
struct ReplacedLimit {
  double before = 1, after = 1;
};

std::mutex replaced_limits_mutex;
std::map<c10::DeviceIndex, ReplacedLimit> replaced_limits;

/// Returns the fraction of a GPU's VRAM that the user allows this process, even during a claim.
double users_gpu_limit(c10::DeviceIndex index) {
  const std::lock_guard lock(replaced_limits_mutex);
  const double now = gpu_memory_limit(index);
  const auto replaced = replaced_limits.find(index);
  // A limit other than the last claim's is the user's.
  const bool is_claim = replaced != replaced_limits.end() && now == replaced->second.after;
  return is_claim ? replaced->second.before : now;
}

void replace_gpu_limit(c10::DeviceIndex index, double fraction) {
  const double before = users_gpu_limit(index);
  const std::lock_guard lock(replaced_limits_mutex);
  limit_gpu_memory(index, fraction);
  replaced_limits[index] = {before, gpu_memory_limit(index)};
}

std::mutex failures_mutex;
/// The number of failed allocations on each GPU when its VRAM was last measured.
std::map<c10::DeviceIndex, std::int64_t> failures_when_measured;

/// Whether LibTorch's allocator has run out of a GPU's VRAM since that was last measured.
bool allocation_has_failed() {
  if (!at::hasCUDA()) return false;
  c10::DeviceAllocator& allocator = *c10::getDeviceAllocator(c10::kCUDA);
  if (!allocator.initialized()) return false;
  const std::lock_guard lock(failures_mutex);
  for (c10::DeviceIndex index = 0; index < at::detail::getCUDAHooks().deviceCount(); ++index) {
    if (allocator.getDeviceStats(index).num_ooms > failures_when_measured[index]) return true;
  }
  return false;
}

/// What the driver and LibTorch's allocator report of a GPU, in bytes.
struct VramReading {
  c10::DeviceIndex index = 0;
  FreeVram whole;  ///< regardless of the user's limit
  std::int64_t allocated = 0, reserved = 0;
  std::int64_t allowed = 0;  ///< the user's limit on `reserved`
};

VramReading read_vram(c10::Device device) {
  if (!device.is_cuda() || !at::hasCUDA()) {
    throw Error(fmt::format("the memory of '{}' is not known", device.str()));
  }
  // The Python package without its kernels can use a GPU, but cannot read its properties.
  const bool shared = try_gpu_properties(device).value_or(GpuProperties()).shares_ram;
  at::globalContext().lazyInitDevice(c10::kCUDA);
  const c10::DeviceGuard guard(device);
  const c10::DeviceIndex index = guard.current_device().index();
  c10::DeviceAllocator& allocator = *c10::getDeviceAllocator(c10::kCUDA);
  allocator.emptyCache();
  const auto [free, total] = allocator.getMemoryInfo(index);
  const auto stats = allocator.getDeviceStats(index);
  {
    const std::lock_guard lock(failures_mutex);
    failures_when_measured[index] = stats.num_ooms;
  }
  return {
      .index = index,
      .whole = {shared ? available_memory() : static_cast<std::int64_t>(free),
                static_cast<std::int64_t>(total), shared},
      .allocated = stats.allocated_bytes.front().current,
      .reserved = stats.reserved_bytes.front().current,
      .allowed = static_cast<std::int64_t>(users_gpu_limit(index) * static_cast<double>(total))};
}

}  // namespace

FreeVram free_vram(c10::Device device) {
  const VramReading vram = read_vram(device);
  const std::int64_t left = std::max<std::int64_t>(0, vram.allowed - vram.reserved);
  return {std::min(vram.whole.free, left), vram.allowed, vram.whole.shared};
}

void restore_gpu_limits() {
  const std::lock_guard lock(replaced_limits_mutex);
  for (const auto& [index, limit] : std::exchange(replaced_limits, {})) {
    if (gpu_memory_limit(index) == limit.after) limit_gpu_memory(index, limit.before);
  }
}

void release_memory(c10::Device device) {
  if (device.is_cuda()) {
    restore_gpu_limits();
    c10::getDeviceAllocator(c10::kCUDA)->emptyCache();
    at::getHostAllocator(c10::kCUDA)->empty_cache();
  }
#ifdef __GLIBC__
  malloc_trim(0);
#endif
}

GpuMemory claim_gpu_memory(c10::Device device, std::int64_t most) {
  const auto [index, whole, allocated, reserved, allowed] = read_vram(device);
  const auto [unused, total, shared] = whole;
  // The driver needs some VRAM to load each kernel's code at its first launch. Shared RAM must also
  // hold the video codecs, and keep the system running.
  const std::int64_t spared = shared ? total / 20 : std::int64_t{128} << 20;
  const std::int64_t available =
      std::max<std::int64_t>(0, std::min({most, unused - spared, allowed - reserved}));
  const std::int64_t limit = std::min(reserved + available, allowed);
  replace_gpu_limit(index, static_cast<double>(limit) / static_cast<double>(total));
  return {allocated, available, shared ? 0 : std::max<std::int64_t>(0, total - unused - reserved),
          shared};
}

bool is_out_of_memory(const std::exception& error) {
  if (dynamic_cast<const Error*>(&error) != nullptr) return false;
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return true;
  if (dynamic_cast<const c10::OutOfMemoryError*>(&error) != nullptr) return true;
  const std::string_view what = error.what();
  // LibTorch reports a convolution whose workspace does not fit like one that cuDNN cannot compute.
  if (what.find("unable to find an engine") != std::string_view::npos) {
    return allocation_has_failed();
  }
  // These are the messages of CUDA, OpenCV, LibTorch's CPU allocator, cuBLAS and cuDNN.
  return std::ranges::any_of(
      std::array{"out of memory", "not enough memory", "Insufficient memory",
                 "can't allocate memory", "_ALLOC_FAILED", "_ALLOCATION_FAILED"},
      [&](const char* text) { return what.find(text) != std::string_view::npos; });
}

}  // namespace oasis
