#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::frame_ops {

/// Optical flow by dense inverse search (Kroeger et al., ECCV 2016, without its variational
/// refinement): many pairs of images at once, on their own device, without waiting for it. The
/// finest level that is searched is the image divided by `reduction`, 1 or 2.
///
/// here, there `[N, 1, H, W]`, luma from 0 to 255, H and W at least 9 -> where each pixel of `here`
/// lies in `there`, `[N, 2, H, W]`, channels (dx, dy) in pixels.
at::Tensor inverse_search(const at::Tensor& here, const at::Tensor& there, int reduction = 2);

/// The same in some 1,500 of LibTorch's operators, where the kernels are not available. In float64
/// it is the reference of their self-check.
at::Tensor inverse_search_by_operators(const at::Tensor& here, const at::Tensor& there,
                                       int reduction = 2);

}  // namespace oasis::frame_ops
