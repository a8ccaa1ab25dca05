// The CUDA runtime: kernels are registered, and launches are validated and counted. Nothing runs.
#include <algorithm>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "fat_binary.h"
#include "runtime_status.h"
#include "settings.h"
#include "state.h"

using mock::answer;

namespace {

struct Kernel {
  const char* symbol = nullptr;
  const void* fat_binary = nullptr;
  /// The shared memory limit that the kernel has opted in to, per device.
  std::map<int, std::size_t> shared_limit;

  int architecture() const { return mock::best_architecture(fat_binary, mock::gpu().architecture); }
};

struct Launch {
  dim3 grid, block;
  std::size_t shared_bytes;
  cudaStream_t stream;
};

using Kernels = std::unordered_map<const void*, Kernel>;

/// Launch configurations that `<<<...>>>` has pushed and the launch has not yet popped.
thread_local std::vector<Launch> pending_launches;

std::string to_string(dim3 size) {
  return std::to_string(size.x) + "x" + std::to_string(size.y) + "x" + std::to_string(size.z);
}

bool has_valid_shape(const Launch& launch) {
  const auto within = [](std::size_t size, std::size_t most) { return size >= 1 && size <= most; };
  const dim3 grid = launch.grid, block = launch.block;
  return within(grid.x, 0x7fffffff) && within(grid.y, 65535) && within(grid.z, 65535) &&
         within(std::size_t{block.x} * block.y * block.z, 1024) && block.z <= 64;
}

cudaError_t reject_shared_memory(const Kernel& kernel, std::size_t bytes) {
  return mock::reject(cudaErrorInvalidValue,
                      std::to_string(bytes) + " bytes of shared memory for " + kernel.symbol);
}

/// Calls `use` with the kernel of a host function, under the lock.
template <class Use>
cudaError_t with_kernel(const void* function, const Use& use) {
  const auto held = mock::lock();
  auto& kernels = mock::immortal<Kernels>();
  const auto found = kernels.find(function);
  if (found == kernels.end()) return mock::reject(cudaErrorInvalidDeviceFunction, "no such kernel");
  return use(found->second);
}

cudaError_t run(const void* function, const Launch& launch) {
  return with_kernel(function, [&](Kernel& kernel) {
    if (kernel.architecture() == 0) {
      return mock::reject(cudaErrorNoKernelImageForDevice,
                          std::string("not compiled for this GPU: ") + kernel.symbol);
    }
    if (!has_valid_shape(launch)) {
      return mock::reject(cudaErrorInvalidConfiguration, "grid " + to_string(launch.grid) +
                                                             ", block " + to_string(launch.block) +
                                                             " for " + kernel.symbol);
    }
    if (launch.shared_bytes >
        std::max(mock::kDefaultSharedBytes, kernel.shared_limit[mock::current_device])) {
      return reject_shared_memory(kernel, launch.shared_bytes);
    }
    mock::count_launch(kernel.symbol);
    return cudaSuccess;
  });
}

}  // namespace

extern "C" {

// NOLINTBEGIN(bugprone-reserved-identifier): these are the names that nvcc's host code calls.
void** __cudaRegisterFatBinary(void* wrapper) { return new void*(wrapper); }
void __cudaRegisterFatBinaryEnd(void**) {}
void __cudaUnregisterFatBinary(void**) {}
void __cudaRegisterVar() {}

void __cudaRegisterFunction(void** fat_binary, const char* function, char*, const char* symbol) {
  const auto held = mock::lock();
  mock::immortal<Kernels>()[function] = {symbol, *fat_binary, {}};
}

unsigned __cudaPushCallConfiguration(dim3 grid, dim3 block, std::size_t shared_bytes,
                                     cudaStream_t stream) {
  pending_launches.push_back({grid, block, shared_bytes, stream});
  return 0;
}

cudaError_t __cudaPopCallConfiguration(dim3* grid, dim3* block, std::size_t* shared_bytes,
                                       cudaStream_t* stream) {
  const Launch launch = pending_launches.back();
  pending_launches.pop_back();
  *grid = launch.grid;
  *block = launch.block;
  *shared_bytes = launch.shared_bytes;
  return answer(stream, launch.stream);
}

cudaError_t __cudaGetKernel(const void** kernel, const void* function) {
  return answer(kernel, function);
}

cudaError_t __cudaLaunchKernel(const void* kernel, dim3 grid, dim3 block, void**,
                               std::size_t shared_bytes, cudaStream_t stream) {
  return run(kernel, {grid, block, shared_bytes, stream});
}
// NOLINTEND(bugprone-reserved-identifier)

cudaError_t cudaLaunchKernel(const void* function, dim3 grid, dim3 block, void**,
                             std::size_t shared_bytes, cudaStream_t stream) {
  return run(function, {grid, block, shared_bytes, stream});
}

cudaError_t cudaLaunchKernelExC(const cudaLaunchConfig_t* config, const void* function, void**) {
  return run(function,
             {config->gridDim, config->blockDim, config->dynamicSmemBytes, config->stream});
}

cudaError_t cudaFuncSetAttribute(const void* function, cudaFuncAttribute attribute, int value) {
  if (attribute != cudaFuncAttributeMaxDynamicSharedMemorySize) return cudaSuccess;
  return with_kernel(function, [&](Kernel& kernel) {
    const auto bytes = static_cast<std::size_t>(value);
    if (bytes > mock::gpu().shared_bytes()) return reject_shared_memory(kernel, bytes);
    return answer(&kernel.shared_limit[mock::current_device], bytes);
  });
}

cudaError_t cudaFuncGetAttributes(cudaFuncAttributes* attributes, const void* function) {
  return with_kernel(function, [&](const Kernel& kernel) {
    if (kernel.architecture() == 0) return mock::fail(cudaErrorNoKernelImageForDevice);
    *attributes = {};
    attributes->maxThreadsPerBlock = 1024;
    attributes->numRegs = 32;
    // CUB refuses an architecture that it was not compiled for.
    attributes->ptxVersion = attributes->binaryVersion = kernel.architecture();
    return cudaSuccess;
  });
}

cudaError_t cudaOccupancyMaxActiveBlocksPerMultiprocessorWithFlags(int* blocks, const void*,
                                                                   int threads, std::size_t,
                                                                   unsigned) {
  return answer(blocks, std::max(1, mock::gpu().threads_per_multiprocessor / threads));
}

}  // extern "C"
