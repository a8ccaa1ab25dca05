#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <exception>

namespace oasis {

/// How a GPU's VRAM is divided, in bytes.
struct GpuMemory {
  std::int64_t allocated = 0;  ///< tensors of this process
  std::int64_t available = 0;  ///< for more tensors
  std::int64_t others = 0;     ///< other programs, the desktop and CUDA contexts
};

/// Returns LibTorch's cached blocks to the driver and measures a CUDA device. From then on,
/// LibTorch's allocator stays within what is free now: beyond it, it empties its cache and then
/// throws, also where the driver would spill to host RAM instead (WSL 2).
GpuMemory claim_gpu_memory(c10::Device device);

/// Whether an allocation has failed, on the host or on a device. Never for an `oasis::Error`.
bool is_out_of_memory(const std::exception& error);

}  // namespace oasis
