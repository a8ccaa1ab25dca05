#include "train/pinned_buffer.h"

#include <ATen/ops/from_blob.h>
#include <c10/core/DeviceGuard.h>
#include <sys/mman.h>

#include <cstddef>
#include <new>

#include "oasis/core/log.h"
#ifdef OASIS_WITH_CUDA
#include <cuda_runtime_api.h>
#endif

namespace oasis::train {
namespace {

bool pin_pages([[maybe_unused]] void* address, [[maybe_unused]] std::size_t bytes,
               [[maybe_unused]] c10::Device device) {
#ifdef OASIS_WITH_CUDA
  if (!device.is_cuda()) return false;
  const c10::DeviceGuard guard(device);
  const cudaError_t status = cudaHostRegister(address, bytes, cudaHostRegisterPortable);
  if (status == cudaSuccess) return true;
  cudaGetLastError();  // otherwise the next launch would report it
  log::warn("{:.1f} GB of optimizer state cannot be pinned ({}): steps will be slower",
            static_cast<double>(bytes) / 1e9, cudaGetErrorString(status));
#endif
  return false;
}

void unpin_pages([[maybe_unused]] void* address) {
#ifdef OASIS_WITH_CUDA
  cudaHostUnregister(address);
#endif
}

}  // namespace

at::Tensor pinned_zeros(std::int64_t count, c10::Device device) {
  const std::size_t bytes = static_cast<std::size_t>(count) * sizeof(float);
  void* address = mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (address == MAP_FAILED) throw std::bad_alloc();
  const bool pinned = pin_pages(address, bytes, device);
  const auto release = [bytes, pinned](void* pages) {
    if (pinned) unpin_pages(pages);
    munmap(pages, bytes);
  };
  return at::from_blob(address, {count}, release, at::TensorOptions(at::kFloat));
}

}  // namespace oasis::train
