#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <opencv2/core.hpp>
#include <vector>

namespace oasis::train {

/// Draws frame `t` of each latent `[C, T, h, w]` as a grey image of `size`, and puts the images
/// side by side (as in the paper's Fig. 5 and section 3.3.3). Each image shows that latent's own
/// first principal component, since the channels of different latents need not correspond. Mid-grey
/// is the mean, and black and white are three standard deviations away. The sign of a component is
/// arbitrary, so it is chosen to correlate positively with the last latent's component.
cv::Mat latents_side_by_side(const std::vector<at::Tensor>& latents, std::int64_t t,
                             const cv::Size& size);

}  // namespace oasis::train
