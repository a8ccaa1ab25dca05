#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::flow {

/// The value that is sampled at positions outside the frame.
enum class WarpPadding {
  border,  ///< the nearest border pixel, as in the warping error metric (E_warp)
  zeros,
};

/// The interpolation between pixels.
enum class WarpFilter {
  bilinear,  ///< used by the losses and the warping error metric
  bicubic,   ///< a = -0.75, as in PyTorch; preserves more fine detail
};

/// Backward warping: `result(x, y) = source(x + dx, y + dy)`, as `grid_sample` with
/// `align_corners=True`. `source` is `[N, C, H, W]`. `flow` is `[N, 2, H, W]`, with channels (dx,
/// dy) in pixels. To align frame A with frame B, pass A as `source` and the flow from B to A.
/// Differentiable with respect to both tensors. Throws `oasis::Error` if their shapes do not match.
at::Tensor warp(const at::Tensor& source, const at::Tensor& flow, WarpPadding padding,
                WarpFilter filter = WarpFilter::bilinear);

}  // namespace oasis::flow
