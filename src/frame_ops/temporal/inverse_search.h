#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::frame_ops {

/// Computes optical flow by dense inverse search (Kroeger et al., ECCV 2016, without its
/// variational refinement) for a batch of image pairs, on their device and without synchronising.
/// The finest pyramid level is the image downscaled by `reduction`, which is 1 or 2.
///
/// `here` and `there` are `[N, 1, H, W]`, luma from 0 to 255, with H and W at least 9. Returns the
/// displacement of each pixel of `here` to its match in `there`: `[N, 2, H, W]`, channels (dx, dy)
/// in pixels.
at::Tensor inverse_search(const at::Tensor& here, const at::Tensor& there, int reduction = 2);

/// The fallback of `inverse_search` without custom kernels, which takes about 1,500 LibTorch
/// operator calls. In float64 it is the reference for the kernels' self-check.
at::Tensor inverse_search_by_operators(const at::Tensor& here, const at::Tensor& there,
                                       int reduction = 2);

}  // namespace oasis::frame_ops
