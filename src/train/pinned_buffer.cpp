#include "train/pinned_buffer.h"

#include <ATen/ops/from_blob.h>
#include <sys/mman.h>

#include <cstddef>
#include <new>

#include "core/cuda_runtime.h"

namespace oasis::train {

at::Tensor pinned_zeros(std::int64_t count, c10::Device device) {
  const std::size_t bytes = static_cast<std::size_t>(count) * sizeof(float);
  void* address = mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (address == MAP_FAILED) throw std::bad_alloc();
  const bool pinned = try_pin_pages(address, bytes, device);
  const auto release = [bytes, pinned](void* pages) {
    if (pinned) unpin_pages(pages);
    munmap(pages, bytes);
  };
  return at::from_blob(address, {count}, release, at::TensorOptions(at::kFloat));
}

}  // namespace oasis::train
