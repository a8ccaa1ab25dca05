#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <vector>

#include "core/philox.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns the {frames, height, width} of the crop on which LPIPS and DISTS are computed. `sample`
/// is the size of the whole training sample, in the same order.
std::array<std::int64_t, 3> lpips_extent(const LossConfig& config,
                                         std::array<std::int64_t, 3> sample);

/// Cuts a part of size `lpips_extent` from each sample of `[B, 3, T, H, W]`, at a position given by
/// the sample's random numbers in `draws`. The frames are evenly spaced from a random start,
/// wrapping around, so each frame is equally likely.
at::Tensor sample_for_lpips(const LossConfig& config, const at::Tensor& video,
                            const std::vector<PhiloxCounter>& draws);

}  // namespace oasis::train
