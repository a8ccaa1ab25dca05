#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::losses {

/// Computes the LPIPS distance at each position: the squared difference of `a` and `b`
/// `[N, C, H, W]`, each normalised to unit length along C, summed with `weight` `[1, C, 1, 1]`. The
/// result is `[N, H, W]` in at least float32, and is differentiable. In float32 on a CPU, the
/// forward and backward passes are each fused and allocate no temporaries.
at::Tensor feature_distance(const at::Tensor& a, const at::Tensor& b, const at::Tensor& weight);

}  // namespace oasis::losses
