#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::flow {

/// Dense inverse search in one direction: by OpenCV (medium preset) on the CPU, otherwise by
/// `frame_ops::inverse_search`.
///
/// here, there `[N, 1, H, W]`, luma in whole steps from 0 to 255, H and W at least 12 -> where each
/// pixel of `here` lies in `there`, `[N, 2, H, W]`, channels (dx, dy) in pixels.
at::Tensor dis_search(const at::Tensor& here, const at::Tensor& there);

/// The same, but the finest level of the search is the frame itself instead of half its size, with
/// fewer patches and no variational refinement. It aligns detail better.
at::Tensor fine_dis_search(const at::Tensor& here, const at::Tensor& there);

}  // namespace oasis::flow
