#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::losses {

/// LPIPS's distance at each position: the squared difference of `a` and `b` `[N, C, H, W]`, each
/// scaled to unit length along C, summed with `weight` `[1, C, 1, 1]`. Gives `[N, H, W]` in at
/// least float32, differentiably. In float32 on a CPU, each direction is one pass without
/// temporaries.
at::Tensor feature_distance(const at::Tensor& a, const at::Tensor& b, const at::Tensor& weight);

}  // namespace oasis::losses
