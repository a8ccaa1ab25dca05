#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace oasis::nn {

/// Reuses the large CPU tensors of a network that runs a video in steps. While a pool exists, it
/// serves `pooled_empty` on its thread.
///
/// Without a pool, frames of many sizes fragment the heap, which grows well past the live tensors.
class FramePool {
 public:
  /// Smaller tensors are left to the heap.
  static constexpr std::int64_t kMinBytes = std::int64_t{8} << 20;

  FramePool();
  ~FramePool();
  FramePool(const FramePool&) = delete;
  FramePool& operator=(const FramePool&) = delete;

  /// Returns an unused buffer of this size. If there is none, all unused buffers go back to the
  /// system first, so the pool never holds more than its tensors needed at one time.
  at::Tensor take(std::int64_t elements);

 private:
  std::vector<at::Tensor> buffers_;  ///< flat, float32
  FramePool* outer_;
};

/// As `at::empty`, but the thread's pool, if there is one, serves large float32 CPU tensors.
at::Tensor pooled_empty(at::IntArrayRef sizes, const at::TensorOptions& options);

}  // namespace oasis::nn
