#pragma once

#include <cstddef>

/// The simulated machine, as the environment describes it (README.md).
namespace mock {

struct Gpu {
  const char* key;
  const char* name;
  int architecture;  ///< compute capability times ten: 86 for 8.6
  int multiprocessors;
  int threads_per_multiprocessor;
  std::size_t shared_kib;  ///< most shared memory that a block can opt in to
  std::size_t vram_mib;    ///< 0 if the GPU shares the host's RAM

  bool shares_ram() const { return vram_mib == 0; }
  int major() const { return architecture / 10; }
  int minor() const { return architecture % 10; }
  std::size_t shared_bytes() const { return shared_kib << 10; }
  std::size_t vram_bytes() const;
};

/// Shared memory that a block gets without opting in to more.
constexpr std::size_t kDefaultSharedBytes = std::size_t{48} << 10;

/// The model of all GPUs. Ends the process if MOCK_CUDA_GPU names an unknown one.
const Gpu& gpu();

int gpu_count();

std::size_t host_bytes();

/// The newest CUDA version that the driver supports, as `cudaDriverGetVersion` encodes it.
int driver_cuda_version();

/// Returns the number in the environment variable `name`, or `fallback` if it is unset.
double setting(const char* name, double fallback);

}  // namespace mock
