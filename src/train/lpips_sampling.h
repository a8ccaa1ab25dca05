#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <vector>

#include "core/philox.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns the {frames, height, width} of the part of a sample that LPIPS and DISTS see, given
/// those of the whole sample.
std::array<std::int64_t, 3> lpips_extent(const LossConfig& config,
                                         std::array<std::int64_t, 3> sample);

/// Cuts a part of size `lpips_extent` from each sample of `[B, 3, T, H, W]`, at a position given by
/// the sample's random numbers in `draws`. The frames are evenly spaced from a random start,
/// wrapping around, so each frame is equally likely.
at::Tensor sample_for_lpips(const LossConfig& config, const at::Tensor& video,
                            const std::vector<PhiloxCounter>& draws);

}  // namespace oasis::train
