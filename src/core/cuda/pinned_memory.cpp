#include "core/pinned_memory.h"

#include <ATen/core/CachingHostAllocator.h>
#include <c10/core/CPUAllocator.h>
#include <c10/util/Exception.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <cstddef>
#include <functional>
#include <limits>
#include <mutex>
#include <utility>

#include "core/cuda/inside_python.h"
#include "core/cuda/pinning_refused.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

/// Wraps LibTorch's allocator of pinned memory. The fallback belongs here and not at our own
/// allocations, because LibTorch also pins memory by itself, as in `item` and non-blocking `to`.
class PinnedOrPageable final : public at::HostAllocator {
 public:
  explicit PinnedOrPageable(at::HostAllocator& pinned) : pinned_(pinned) {}

  at::DataPtr allocate(std::size_t bytes) override {
    const std::size_t block = std::bit_ceil(bytes);  // LibTorch rounds sizes up like this
    if (block < smallest_refused_) {
      try {
        return pinned_.allocate(bytes);
      } catch (const c10::AcceleratorError& error) {
        const auto reason = static_cast<cudaError_t>(error.get_error_code());
        if (!is_refusal(reason)) throw;
        warn_of_pageable_memory(reason);
        smallest_refused_ = block;
        pinned_.empty_cache();  // makes room for smaller blocks and for CUDA's libraries
      }
    }
    return c10::GetCPUAllocator()->allocate(bytes);
  }

  void copy_data(void* to, const void* from, std::size_t bytes) const override {
    default_copy_data(to, from, bytes);
  }

  /// Pageable memory needs no event: CUDA has finished with it when a copy returns.
  bool record_event(void* address, void* context, c10::Stream stream) override {
    return pinned_.record_event(address, context, stream);
  }

  void empty_cache() override { pinned_.empty_cache(); }
  at::HostStats get_stats() override { return pinned_.get_stats(); }
  void reset_accumulated_stats() override { pinned_.reset_accumulated_stats(); }
  void reset_peak_stats() override { pinned_.reset_peak_stats(); }
  void begin_allocate_to_pool(c10::MempoolId_t pool,
                              std::function<bool(c10::Stream)> filter) override {
    pinned_.begin_allocate_to_pool(pool, std::move(filter));
  }
  void end_allocate_to_pool(c10::MempoolId_t pool) override { pinned_.end_allocate_to_pool(pool); }
  void release_pool(c10::MempoolId_t pool) override { pinned_.release_pool(pool); }

 private:
  /// Other errors come from earlier work on the GPU, and must not be hidden.
  static bool is_refusal(cudaError_t error) {
    return error == cudaErrorMemoryAllocation || error == cudaErrorInvalidValue ||
           error == cudaErrorOperatingSystem;
  }

  at::HostAllocator& pinned_;
  /// Blocks of this size or larger are not requested again, since a refusal can be slow.
  std::atomic<std::size_t> smallest_refused_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace

void warn_of_pageable_memory(cudaError_t reason) {
  static std::once_flag once;
  std::call_once(once, [reason] {
    log::warn(
        "CUDA cannot pin more host memory ({}), as is common under WSL 2. Using pageable memory "
        "instead, so copies to and from the GPU will be slower.",
        cudaGetErrorString(reason));
  });
}

void allow_pageable_fallback() {
  static std::once_flag once;
  std::call_once(once, [] {
    // The wrapper would hide what newer versions of torch have added to their allocator. Inside
    // Python it is therefore installed only under WSL, which limits pinned memory (on some machines
    // to 0.5 GB).
    const bool under_wsl = ::access("/dev/dxg", F_OK) == 0;
    if (inside_python() && !under_wsl) return;
    // Never destroyed: LibTorch may allocate until the process ends.
    static auto* const allocator = new PinnedOrPageable(*at::getHostAllocator(at::kCUDA));
    at::setHostAllocator(at::kCUDA, allocator);
  });
}

}  // namespace oasis
