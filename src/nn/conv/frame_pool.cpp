#include "nn/conv/frame_pool.h"

#include <ATen/Functions.h>
#include <c10/util/accumulate.h>
#include <malloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <memory>
#include <utility>

namespace oasis::nn {
namespace {

thread_local FramePool* current_frame_pool = nullptr;

bool is_unused(const at::Tensor& buffer) { return buffer.storage().use_count() == 1; }

/// Huge pages make page faults and TLB misses rare. The kernel may ignore the request.
void request_huge_pages(const at::Tensor& buffer) {
  constexpr std::size_t huge_page = std::size_t{2} << 20;
  void* first = buffer.mutable_data_ptr();
  std::size_t bytes = buffer.nbytes();
  if (std::align(huge_page, huge_page, first, bytes) == nullptr) return;
  madvise(first, bytes / huge_page * huge_page, MADV_HUGEPAGE);
}

}  // namespace

FramePool::FramePool() : outer_(std::exchange(current_frame_pool, this)) {}
FramePool::~FramePool() { current_frame_pool = outer_; }

at::Tensor FramePool::take(std::int64_t elements) {
  for (const at::Tensor& buffer : buffers_) {
    if (buffer.numel() == elements && is_unused(buffer)) return buffer.alias();
  }
  std::erase_if(buffers_, is_unused);
  malloc_trim(0);
  request_huge_pages(buffers_.emplace_back(at::empty({elements}, at::kFloat)));
  return buffers_.back().alias();
}

at::Tensor pooled_empty(at::IntArrayRef sizes, const at::TensorOptions& options) {
  const std::int64_t elements = c10::multiply_integers(sizes);
  const bool is_pooled = current_frame_pool != nullptr && options.device().is_cpu() &&
                         options.dtype() == at::kFloat &&
                         elements * std::int64_t{sizeof(float)} >= FramePool::kMinBytes;
  return is_pooled ? current_frame_pool->take(elements).view(sizes) : at::empty(sizes, options);
}

}  // namespace oasis::nn
