#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::model {

/// torch's bicubic (a = -0.75, no antialias, half-pixel centres) of every frame:
/// `[B, 3, F, h, w]` -> a new tensor `[B, 3, F, scale * h, scale * w]`.
at::Tensor bicubic_upscale(const at::Tensor& lq, std::int64_t scale);

/// The same at scale 4.
at::Tensor bicubic_x4(const at::Tensor& lq);

/// torch's antialiased bicubic: `[B, 3, F, H, W]` -> `[B, 3, F, H / scale, W / scale]`.
at::Tensor bicubic_downscale(const at::Tensor& video, std::int64_t scale);

}  // namespace oasis::model
