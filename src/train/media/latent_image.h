#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <opencv2/core.hpp>
#include <vector>

namespace oasis::train {

/// Frame t of latents `[C, T, h, w]` side by side, `size` pixels each: of each its own first
/// principal component, since their channels need not agree (the paper's Fig. 5 and 3.3.3). Grey is
/// its mean, black and white are three standard deviations away. A component has no sign: each has
/// the one by which it is most like the last.
cv::Mat latents_side_by_side(const std::vector<at::Tensor>& latents, std::int64_t t,
                             const cv::Size& size);

}  // namespace oasis::train
