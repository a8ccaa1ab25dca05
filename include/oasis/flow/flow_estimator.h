#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::flow {

/// The optical flows between neighbouring frames of a clip, in pixels, with channels (dx, dy). For
/// a batch of clips the tensors are `[B, T-1, 2, H, W]`.
struct ClipFlows {
  at::Tensor forward;   ///< [T-1, 2, H, W]; entry t: frame t to t+1, on the grid of frame t
  at::Tensor backward;  ///< [T-1, 2, H, W]; entry t: frame t+1 to t, on the grid of frame t+1
};

/// Estimates optical flow; frozen, without gradients.
class FlowEstimator {
 public:
  virtual ~FlowEstimator() = default;

  /// Takes a clip `[T, 3, H, W]` or a batch `[B, T, 3, H, W]` in [-1, 1] with T >= 2, and returns
  /// both flows in float32 on the same device. Throws `oasis::Error` if the frames are too small
  /// for the method.
  virtual ClipFlows estimate(const at::Tensor& clip) = 0;
};

}  // namespace oasis::flow
