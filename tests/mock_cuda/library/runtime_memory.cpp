// The CUDA runtime: allocations and copies.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>

#include "allocations.h"
#include "host.h"
#include "runtime_status.h"
#include "settings.h"
#include "state.h"
#include "torch_hooks.h"

using mock::answer;
using mock::kPinned;

namespace {

/// The variable with the VRAM that was in use after the parent process called `cuMemAlloc`.
constexpr const char* kParentBytes = "MOCK_CUDA_PARENT_BYTES";

std::size_t free_bytes() {
  if (mock::gpu().shares_ram()) return mock::available_host_bytes();
  static const auto of_parent = static_cast<std::size_t>(mock::setting(kParentBytes, 0));
  const auto taken =
      of_parent + (static_cast<std::size_t>(mock::setting("MOCK_CUDA_TAKEN_MIB", 500)) << 20);
  const std::size_t total = mock::gpu().vram_bytes();
  return total - std::min(total, taken + mock::allocated_bytes(mock::current_device));
}

cudaError_t allocate_for(int owner, void** address, std::size_t bytes) {
  *address = bytes > 0 ? mock::allocate(bytes, owner) : nullptr;
  return bytes == 0 || *address != nullptr ? cudaSuccess : mock::fail(cudaErrorMemoryAllocation);
}

bool can_pin(std::size_t bytes) {
  const double limit = mock::setting("MOCK_CUDA_PINNED_GB", HUGE_VAL) * 1e9;
  const bool fits = bytes <= mock::available_host_bytes() &&
                    static_cast<double>(mock::allocated_bytes(kPinned) + bytes) <= limit;
  if (!fits) mock::count("pinning refused");
  return fits;
}

cudaMemcpyKind direction(int source, int target) {
  if (source >= 0) return target >= 0 ? cudaMemcpyDeviceToDevice : cudaMemcpyDeviceToHost;
  return target >= 0 ? cudaMemcpyHostToDevice : cudaMemcpyHostToHost;
}

}  // namespace

extern "C" {

cudaError_t cudaMalloc(void** address, std::size_t bytes) {
  const auto held = mock::lock();
  const bool fits = bytes <= free_bytes();
  mock::count(fits ? "cudaMalloc" : "cudaMalloc failed");
  if (!fits) return mock::fail(cudaErrorMemoryAllocation);
  return allocate_for(mock::current_device, address, bytes);
}

cudaError_t cudaHostAlloc(void** address, std::size_t bytes, unsigned /*flags*/) {
  const auto held = mock::lock();
  mock::pinning_refused = !can_pin(bytes);
  if (mock::pinning_refused) return mock::fail(cudaErrorMemoryAllocation);
  return allocate_for(kPinned, address, bytes);
}

cudaError_t cudaHostRegister(void* address, std::size_t bytes, unsigned /*flags*/) {
  const auto held = mock::lock();
  if (!can_pin(bytes)) return mock::fail(cudaErrorMemoryAllocation);
  mock::adopt(address, bytes, kPinned);
  return cudaSuccess;
}

cudaError_t cudaHostUnregister(void* address) {
  if (mock::forget(address) > 0) return cudaSuccess;
  return mock::reject(cudaErrorHostMemoryNotRegistered, "unpinning memory that is not pinned");
}

cudaError_t cudaFree(void* address) {
  if (address == nullptr || mock::release(address)) return cudaSuccess;
  return mock::reject(cudaErrorInvalidValue, "freeing memory that was not allocated");
}

cudaError_t cudaFreeHost(void* address) { return cudaFree(address); }

// For LibTorch's cudaMallocAsync backend. A device's pool caches nothing, and its handle is the
// device's number plus one.
cudaError_t cudaDeviceGetDefaultMemPool(cudaMemPool_t* pool, int device) {
  return answer(pool, std::bit_cast<cudaMemPool_t>(std::intptr_t{device} + 1));
}

/// LibTorch reads only the bytes that are used and reserved, now and at their peak.
cudaError_t cudaMemPoolGetAttribute(cudaMemPool_t pool, cudaMemPoolAttr /*which*/, void* value) {
  const auto device = static_cast<int>(std::bit_cast<std::intptr_t>(pool) - 1);
  return answer(static_cast<std::uint64_t*>(value), mock::allocated_bytes(device));
}

cudaError_t cudaMemPoolSetAttribute(cudaMemPool_t, cudaMemPoolAttr, void*) { return cudaSuccess; }

cudaError_t cudaMemPoolTrimTo(cudaMemPool_t, std::size_t) { return cudaSuccess; }

cudaError_t cudaMallocAsync(void** address, std::size_t bytes, cudaStream_t /*stream*/) {
  return cudaMalloc(address, bytes);
}

cudaError_t cudaFreeAsync(void* address, cudaStream_t /*stream*/) { return cudaFree(address); }

cudaError_t cudaMemGetInfo(std::size_t* free, std::size_t* total) {
  answer(free, mock::gpu().shares_ram() ? mock::unused_host_bytes() : free_bytes());
  return answer(total, mock::gpu().vram_bytes());
}

// The driver's functions for scripts/checks/ballast.py, whose children must find its VRAM taken.
int cuMemGetInfo_v2(std::size_t* free, std::size_t* total) { return cudaMemGetInfo(free, total); }

int cuMemAlloc_v2(void** address, std::size_t bytes) {
  const cudaError_t status = cudaMalloc(address, bytes);
  const std::string used = std::to_string(mock::gpu().vram_bytes() - free_bytes());
  setenv(kParentBytes, used.c_str(), /*overwrite=*/1);
  return status;
}

cudaError_t cudaPointerGetAttributes(cudaPointerAttributes* attributes, const void* address) {
  const int owner = mock::owner_of(address);
  *attributes = {};
  attributes->device = std::max(0, owner);
  if (owner >= 0) return answer(&attributes->type, cudaMemoryTypeDevice);
  return answer(&attributes->type,
                owner == kPinned ? cudaMemoryTypeHost : cudaMemoryTypeUnregistered);
}

cudaError_t cudaMemcpyAsync(void* to, const void* from, std::size_t bytes, cudaMemcpyKind kind,
                            cudaStream_t stream) {
  if (bytes == 0) return cudaSuccess;
  const int source = mock::owner_of(from, bytes);
  const int target = mock::owner_of(to, bytes);
  const cudaMemcpyKind actual = direction(source, target);
  if (kind != cudaMemcpyDefault && kind != actual) {
    return mock::reject(cudaErrorInvalidValue,
                        "a copy in the wrong direction or past the end of an allocation");
  }
  const double megabytes = static_cast<double>(bytes) / 1e6;
  if ((source >= 0) != (target >= 0) && stream == nullptr) {
    mock::count("uploads and downloads on the default stream");
  }
  if (actual == cudaMemcpyHostToHost) {
    std::memmove(to, from, bytes);
  } else if (actual == cudaMemcpyHostToDevice) {
    mock::count(source == kPinned ? "MB uploaded, pinned" : "MB uploaded, pageable", megabytes);
  } else if (actual == cudaMemcpyDeviceToHost) {
    mock::count(target == kPinned ? "MB downloaded, pinned" : "MB downloaded, pageable", megabytes);
    mock::fill_download(to, bytes);
  } else {
    if (source != target) mock::count("MB between GPUs", megabytes);
    mock::count_launch("memcpy");
  }
  return cudaSuccess;
}

cudaError_t cudaMemcpy(void* to, const void* from, std::size_t bytes, cudaMemcpyKind kind) {
  mock::count_synchronisation();
  return cudaMemcpyAsync(to, from, bytes, kind, nullptr);
}

cudaError_t cudaMemcpyPeerAsync(void* to, int /*to_device*/, const void* from, int /*from_device*/,
                                std::size_t bytes, cudaStream_t stream) {
  return cudaMemcpyAsync(to, from, bytes, cudaMemcpyDeviceToDevice, stream);
}

cudaError_t cudaMemsetAsync(void* to, int /*value*/, std::size_t bytes, cudaStream_t /*stream*/) {
  if (bytes > 0 && mock::owner_of(to, bytes) < 0) {
    return mock::reject(cudaErrorInvalidValue, "a memset outside device memory");
  }
  mock::count_launch("memset");
  return cudaSuccess;
}

cudaError_t cudaMemset(void* to, int value, std::size_t bytes) {
  return cudaMemsetAsync(to, value, bytes, nullptr);
}

}  // extern "C"
