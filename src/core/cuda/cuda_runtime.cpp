#include "core/cuda_runtime.h"

#include <ATen/Context.h>
#include <ATen/cuda/CUDAContextLight.h>
#include <c10/core/AllocatorConfig.h>
#include <c10/cuda/CUDACachingAllocator.h>
#include <c10/cuda/CUDAGuard.h>
#include <cuda_runtime_api.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "core/cuda/inside_python.h"
#include "core/cuda/pinning_refused.h"
#include "oasis/core/error.h"

namespace oasis {

bool built_with_cuda() { return true; }

std::string cudnn_version() {
  const auto& cuda = at::detail::getCUDAHooks();
  if (!cuda.hasCuDNN()) return {};
  const auto number = cuda.versionRuntimeCuDNN();  // 91900 for 9.19.0
  return fmt::format("{}.{}.{}", number / 10000, number / 100 % 100, number % 100);
}

void refuse_old_cudnn() {
  const auto& cuda = at::detail::getCUDAHooks();
  if (inside_python() || !cuda.hasCuDNN()) return;
  const auto needed = cuda.versionCuDNN() / 100;  // without the patch level
  if (cuda.versionRuntimeCuDNN() / 100 >= needed) return;
  throw Error(
      fmt::format("cuDNN {} was loaded, but LibTorch needs {}.{} or newer: remove the older one "
                  "from LD_LIBRARY_PATH and LD_PRELOAD, or use --device cpu",
                  cudnn_version(), needed / 100, needed % 100));
}

std::optional<GpuProperties> try_gpu_properties(c10::Device device) {
  const c10::DeviceIndex index = device.has_index() ? device.index() : c10::DeviceIndex{0};
  if (!device.is_cuda() || index >= c10::cuda::device_count()) return std::nullopt;
  const auto* gpu = at::cuda::getDeviceProperties(index);
  return GpuProperties{gpu->name, gpu->major, gpu->minor,
                       static_cast<std::int64_t>(gpu->totalGlobalMem), gpu->integrated != 0};
}

void limit_gpu_fragmentation(c10::Device device) {
  if (!try_gpu_properties(device)) return;
  // A user's PYTORCH_ALLOC_CONF has priority, unless it only limits the VRAM.
  const std::string own = c10::CachingAllocator::getAllocatorSettings();
  const bool is_only_limit =
      own.starts_with("per_process_memory_fraction") && own.find(',') == std::string::npos;
  if (!own.empty() && !is_only_limit) return;
  constexpr std::int64_t largest_split_mib = 64;
  at::globalContext().lazyInitDevice(c10::kCUDA);
  // With max_split_size_mb set, the allocator assumes that no larger block has been split. If one
  // was split earlier, it would pass a pointer into that block to cudaFree when memory runs short.
  for (c10::DeviceIndex index = 0; index < c10::cuda::device_count(); ++index) {
    const auto stats = c10::cuda::CUDACachingAllocator::getDeviceStats(index);
    if (stats.reserved_bytes.front().current >= largest_split_mib << 20) return;
  }
  c10::CachingAllocator::setAllocatorSettings(
      fmt::format("{}{}max_split_size_mb:{}", own, own.empty() ? "" : ",", largest_split_mib));
}

void limit_gpu_memory(c10::DeviceIndex index, double fraction) {
  c10::cuda::CUDACachingAllocator::setMemoryFraction(fraction, index);
}

double gpu_memory_limit(c10::DeviceIndex index) {
  // Without a limit, the cudaMallocAsync backend reports far more than the 1 that it accepts.
  return std::min(1.0, c10::cuda::CUDACachingAllocator::getMemoryFraction(index));
}

bool try_pin_pages(void* address, std::size_t bytes, c10::Device device) {
  if (!device.is_cuda()) return false;
  const c10::cuda::CUDAGuard guard(device);
  const cudaError_t status = cudaHostRegister(address, bytes, cudaHostRegisterPortable);
  if (status == cudaSuccess) return true;
  cudaGetLastError();  // clears the error, which the next kernel launch would otherwise report
  warn_of_pageable_memory(status);
  return false;
}

void unpin_pages(void* address) { cudaHostUnregister(address); }

}  // namespace oasis
