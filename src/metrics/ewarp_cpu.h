#pragma once

#include "oasis/metrics/ewarp.h"

namespace oasis::metrics {

/// The warping error in one pass over the pixels, as the mean squared RGB distance of the valid
/// ones. `frames` is `[N + 1, 3, H, W]`, uint8 or float32 in [0, 1]; the flows are `[N, 2, H, W]`,
/// float32. All are contiguous and on the CPU.
Ewarp ewarp_on_cpu(const at::Tensor& frames, const at::Tensor& forward, const at::Tensor& backward);

}  // namespace oasis::metrics
