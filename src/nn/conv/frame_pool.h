#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>

namespace oasis::nn {

/// Reuses the memory of the large CPU tensors of a network that runs a video in steps. While a pool
/// exists, it serves `pooled_empty` on its thread.
///
/// Frames of many sizes fragment the heap, and returning them to the system makes the kernel clear
/// new pages for each one. The pool instead remaps the pages of freed tensors into the next tensor,
/// so it holds only as many as its tensors needed at one time.
class FramePool {
 public:
  /// A pool is worth having for frames of at least this size.
  static constexpr std::int64_t kMinBytes = std::int64_t{8} << 20;

  FramePool();
  ~FramePool();
  FramePool(const FramePool&) = delete;
  FramePool& operator=(const FramePool&) = delete;

  /// Returns a flat float32 tensor, which may outlive the pool and be freed on any thread.
  at::Tensor take(std::int64_t elements);

 private:
  struct FreeBlocks;
  std::shared_ptr<FreeBlocks> free_;
  FramePool* outer_;
};

/// As `at::empty`, but the thread's pool, if there is one, serves large CPU tensors.
at::Tensor pooled_empty(at::IntArrayRef sizes, const at::TensorOptions& options);

}  // namespace oasis::nn
