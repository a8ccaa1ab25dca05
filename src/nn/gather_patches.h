#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::nn {

/// `[B, C, T, H, W]` -> `[B, T / frames, H / side, W / side, C * frames * side * side]`. Within a
/// patch, the channel is the slowest index.
inline at::Tensor gather_patches(const at::Tensor& video, std::int64_t frames, std::int64_t side) {
  at::Tensor planes = video
                          .reshape({video.size(0), video.size(1), video.size(2) / frames, frames,
                                    video.size(3) / side, side, video.size(4) / side, side})
                          .permute({0, 2, 4, 1, 3, 5, 7, 6});
  // On a CPU, two copies with long inner loops are faster than one whose loop has `side` elements.
  if (video.is_cpu()) planes = planes.contiguous();
  return planes.movedim(7, 3).flatten(4).contiguous();
}

}  // namespace oasis::nn
