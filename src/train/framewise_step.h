#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "core/philox.h"

// The parts of a training step that need a `model::FramewiseDecoder`, whose latent represents
// frames at the LQ size. `draws` holds the random numbers for each sample of the batch.
namespace oasis::train {

/// Cuts `count` consecutive frames from each sample of `video`, `[B, 3, T, H, W]`. The first frame
/// is chosen by the sample's random numbers in `draws`. A count of 0, or of at least T, keeps all
/// frames.
at::Tensor choose_frames(const at::Tensor& video, std::int64_t count,
                         const std::vector<PhiloxCounter>& draws);

/// Maps LQ frames `[B, 3, 4n+1, h, w]` to restored frames of the same shape.
using FrameRestorer = std::function<at::Tensor(const at::Tensor&)>;

/// Measures how much the result depends on where the borders of the DiT's tokens fall. Each sample
/// of `lq` is cropped at an offset of up to three pixels and restored again. The loss is the mean
/// absolute difference from the same crop of `restored`, which is `restore(lq)`.
at::Tensor equivariance_loss(const FrameRestorer& restore, const at::Tensor& lq,
                             const at::Tensor& restored, const std::vector<PhiloxCounter>& draws);

}  // namespace oasis::train
