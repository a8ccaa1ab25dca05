#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <vector>

#include "core/philox.h"
#include "train/train_config.h"

namespace oasis::train {

/// The frames, height and width that LPIPS sees of a sample with that extent.
std::array<std::int64_t, 3> lpips_extent(const LossConfig& config,
                                         std::array<std::int64_t, 3> sample);

/// That part of each sample of `[B, 3, T, H, W]`, placed by its entry of `draws`. The frames are
/// evenly spaced from a random one, wrapping around, so each is equally likely.
at::Tensor sample_for_lpips(const LossConfig& config, const at::Tensor& video,
                            const std::vector<PhiloxCounter>& draws);

}  // namespace oasis::train
