#pragma once

#include <c10/core/Device.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Wrappers for all CUDA runtime calls outside the kernels; cuda/ and no_cuda/ each define them. A
/// `try_` function returns false or nullopt unless `device` is a GPU that this build can use on
/// this machine.
namespace oasis {

bool built_with_cuda();

/// The version of the cuDNN that this process has loaded, such as "9.19.0". Empty without cuDNN.
std::string cudnn_version();

/// Throws `oasis::Error` if that cuDNN is older than the one LibTorch was built for. Does nothing
/// without cuDNN, or in Python, where torch has its own check.
void refuse_old_cudnn();

struct GpuProperties {
  std::string_view name;
  int major = 0, minor = 0;  ///< compute capability
  std::int64_t bytes = 0;    ///< VRAM
  bool shares_ram = false;   ///< whether that is the host's RAM, as on a DGX Spark
};

/// A device without an index is the first GPU.
std::optional<GpuProperties> try_gpu_properties(c10::Device device);

/// Stops LibTorch's allocator from splitting large cached blocks. Otherwise a tensor that outlives
/// a tile could occupy part of one, and the remainder could neither be reused for the next tile nor
/// freed. Call it before loading weights: it does nothing once the process holds much VRAM, or if
/// `device` is not a GPU.
void limit_gpu_fragmentation(c10::Device device);

/// Keeps LibTorch's allocator within a fraction of a GPU's VRAM. Does nothing without CUDA.
void limit_gpu_memory(c10::DeviceIndex index, double fraction);
/// Returns that fraction, whoever has set it. It is 1 without CUDA.
double gpu_memory_limit(c10::DeviceIndex index);

/// Pins host memory for copies to and from `device`, until `unpin_pages`. Warns if CUDA refuses.
bool try_pin_pages(void* address, std::size_t bytes, c10::Device device);
void unpin_pages(void* address);

}  // namespace oasis
