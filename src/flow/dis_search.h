#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::flow {

/// Computes optical flow in one direction by dense inverse search (DIS): with OpenCV (medium
/// preset) on the CPU, otherwise with `frame_ops::inverse_search`.
///
/// `here` and `there` are `[N, 1, H, W]`, integer luma from 0 to 255, with H and W at least 12.
/// Returns the displacement of each pixel of `here` to its match in `there`: `[N, 2, H, W]`,
/// channels (dx, dy) in pixels.
at::Tensor dis_search(const at::Tensor& here, const at::Tensor& there);

/// Like `dis_search`, but the finest pyramid level has full instead of half resolution, with fewer
/// patches and no variational refinement. It aligns detail better.
at::Tensor fine_dis_search(const at::Tensor& here, const at::Tensor& there);

}  // namespace oasis::flow
