#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <exception>

namespace oasis {

/// A GPU's free and total VRAM in bytes, both within any limit that the user has given LibTorch.
struct FreeVram {
  std::int64_t free = 0, total = 0;
  /// Whether the VRAM is the host's RAM. `free` is then `available_memory`, because the driver's
  /// figure counts the page cache as used, and ignores the limits of this process.
  bool shared = false;
};

/// Returns LibTorch's cached blocks to the driver, and measures the VRAM of a CUDA device.
FreeVram free_vram(c10::Device device);

/// How a GPU's VRAM is divided, in bytes.
struct GpuMemory {
  std::int64_t allocated = 0;  ///< used by this process's tensors
  std::int64_t available = 0;  ///< free for more tensors
  std::int64_t others = 0;     ///< used by other programs, the desktop and CUDA contexts
  bool shared = false;         ///< as in `FreeVram`; `others` is then 0
};

/// Measures like `free_vram`, and limits LibTorch's allocator to what is free now. At that limit
/// the allocator empties its cache and then throws, even where the driver would spill to host RAM
/// instead (WSL 2), or take all of it (shared RAM). At most `most` further bytes are claimed.
GpuMemory claim_gpu_memory(c10::Device device, std::int64_t most = INT64_MAX);

/// Restores the limits that `claim_gpu_memory` has replaced, such as one that a user has set with
/// `torch.cuda.set_per_process_memory_fraction`.
void restore_gpu_limits();

/// Returns the memory that the allocators have cached for `device` to the system, and for a GPU
/// calls `restore_gpu_limits`. The device may be the CPU.
void release_memory(c10::Device device);

/// Whether `error` reports a failed allocation on the host or a device. False for any
/// `oasis::Error`. Call it before measuring the VRAM again: a failed convolution counts only if an
/// allocation has failed since the last measurement.
bool is_out_of_memory(const std::exception& error);

}  // namespace oasis
