#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "core/philox.h"

// Training helpers for models whose decoder first turns the latent into LQ-size frames, and then
// upscales each frame (`model::FramewiseDecoder`). `draws` holds each sample's random numbers.
namespace oasis::train {

/// Cuts `count` consecutive frames from each sample of `video`, `[B, 3, T, H, W]`. The first frame
/// is chosen by the sample's random numbers in `draws`. A count of 0, or of at least T, keeps all
/// frames.
at::Tensor choose_frames(const at::Tensor& video, std::int64_t count,
                         const std::vector<PhiloxCounter>& draws);

/// Returns the frame at which `choose_frames` begins in a sample of `frames` frames.
std::int64_t first_chosen_frame(std::int64_t frames, std::int64_t count, const PhiloxCounter& draw);

/// Crops each sample to one DiT token (four pixels) less in height and width, at a random offset
/// other than (0, 0).
at::Tensor shifted_crop(const at::Tensor& video, const std::vector<PhiloxCounter>& draws);

/// Maps LQ frames `[B, 3, 4n+1, h, w]` to restored frames of the same shape.
using FrameRestorer = std::function<at::Tensor(const at::Tensor&)>;

/// Returns a loss that is 0 if shifting the input merely shifts the output. Each sample of `lq` is
/// cropped at a random offset of up to three pixels and passed to `restore`. The loss is the L1
/// distance of that output from the same crop of `restored`, which is `restore(lq)`.
at::Tensor equivariance_loss(const FrameRestorer& restore, const at::Tensor& lq,
                             const at::Tensor& restored, const std::vector<PhiloxCounter>& draws);

}  // namespace oasis::train
