#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::model {

/// Upscales every frame with PyTorch's bicubic filter (a = -0.75, no antialiasing, half-pixel
/// centres): `[B, 3, F, h, w]` -> a new tensor `[B, 3, F, scale * h, scale * w]`.
at::Tensor bicubic_upscale(const at::Tensor& lq, std::int64_t scale);

/// Calls `bicubic_upscale` with a scale of 4.
at::Tensor bicubic_x4(const at::Tensor& lq);

/// Downscales with PyTorch's antialiased bicubic filter: `[B, 3, F, H, W]` ->
/// `[B, 3, F, H / scale, W / scale]`.
at::Tensor bicubic_downscale(const at::Tensor& video, std::int64_t scale);

}  // namespace oasis::model
