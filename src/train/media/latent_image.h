#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <opencv2/core.hpp>
#include <vector>

namespace oasis::train {

/// Draws frame t of each latent `[C, T, h, w]` side by side, `size` pixels each. Each image shows
/// that latent's own first principal component, since the latents' channels need not correspond
/// (the paper's Fig. 5 and 3.3.3). Grey is the mean, and black and white are three standard
/// deviations away. A component's sign is arbitrary, so it is chosen to correlate with the last
/// latent's.
cv::Mat latents_side_by_side(const std::vector<at::Tensor>& latents, std::int64_t t,
                             const cv::Size& size);

}  // namespace oasis::train
