#include "nn/conv/frame_pool.h"

#include <ATen/Functions.h>
#include <ATen/ceil_div.h>
#include <c10/core/CPUAllocator.h>
#include <c10/util/accumulate.h>
#include <malloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <mutex>
#include <new>
#include <utility>
#include <vector>

namespace oasis::nn {
namespace {

thread_local FramePool* current_frame_pool = nullptr;

/// The unit of reuse, a multiple of the huge page size.
constexpr std::size_t kFrameBlock = std::size_t{4} << 20;

/// Maps untouched memory that is aligned to a block, so that the kernel can use huge pages.
std::byte* map_blocks(std::size_t bytes) {
  void* const mapped = mmap(nullptr, bytes + kFrameBlock, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  const std::size_t head = kFrameBlock - reinterpret_cast<std::uintptr_t>(mapped) % kFrameBlock;
  std::byte* const first = static_cast<std::byte*>(mapped) + head;
  munmap(mapped, head);
  if (head < kFrameBlock) munmap(first + bytes, kFrameBlock - head);
  madvise(first, bytes, MADV_HUGEPAGE);
  return first;
}

}  // namespace

struct FramePool::FreeBlocks {
  ~FreeBlocks() {
    for (std::byte* block : blocks) munmap(block, kFrameBlock);
  }
  std::mutex mutex;
  std::vector<std::byte*> blocks;
};

FramePool::FramePool()
    : free_(std::make_shared<FreeBlocks>()), outer_(std::exchange(current_frame_pool, this)) {}
FramePool::~FramePool() { current_frame_pool = outer_; }

at::Tensor FramePool::take(std::int64_t elements) {
  const auto bytes = at::round_up(sizeof(float) * static_cast<std::size_t>(elements), kFrameBlock);
  std::byte* const first = map_blocks(bytes);
  std::byte* const end = first + bytes;
  c10::profiledCPUMemoryReporter().New(first, bytes);
  const auto release = [first, end, pool = std::weak_ptr(free_)](void*) {
    c10::profiledCPUMemoryReporter().Delete(first);
    // Once the pool is gone, a temporary list unmaps the blocks.
    auto list = pool.lock();
    if (list == nullptr) list = std::make_shared<FreeBlocks>();
    const std::scoped_lock lock(list->mutex);
    for (std::byte* block = end; block > first;) list->blocks.push_back(block -= kFrameBlock);
  };
  at::Tensor buffer = at::from_blob(first, {elements}, release, at::kFloat);
  const std::scoped_lock lock(free_->mutex);
  std::byte* next = first;
  for (auto& blocks = free_->blocks; next < end && !blocks.empty(); next += kFrameBlock) {
    constexpr int flags = MREMAP_MAYMOVE | MREMAP_FIXED;
    if (mremap(blocks.back(), kFrameBlock, kFrameBlock, flags, next) != next) {
      throw std::bad_alloc();
    }
    blocks.pop_back();
  }
  if (next < end) malloc_trim(0);  // The pool grows, so the heap returns what it does not use.
  return buffer;
}

at::Tensor pooled_empty(at::IntArrayRef sizes, const at::TensorOptions& options) {
  const std::int64_t elements = c10::multiply_integers(sizes);
  const auto bytes = elements * static_cast<std::int64_t>(options.dtype().itemsize());
  if (current_frame_pool == nullptr || !options.device().is_cpu() ||
      bytes < std::int64_t{kFrameBlock}) {
    return at::empty(sizes, options);
  }
  const at::Tensor buffer =
      current_frame_pool->take(at::ceil_div<std::int64_t>(bytes, sizeof(float)));
  return buffer.view(options.dtype().toScalarType()).narrow(0, 0, elements).view(sizes);
}

}  // namespace oasis::nn
