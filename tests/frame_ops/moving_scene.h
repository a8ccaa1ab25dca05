#pragma once

#include <ATen/ATen.h>

#include <cstdint>

#include "frame_ops/temporal/stabilise.h"

namespace oasis::frame_ops::test {

/// Returns the largest absolute difference, or NaN if either tensor contains NaN.
inline double largest_difference(const at::Tensor& a, const at::Tensor& b) {
  return (a - b).abs().max().item<double>();
}

/// Returns a smooth random texture with detail at several scales, mostly within [0, 1].
inline at::Tensor texture(std::int64_t channels, std::int64_t height, std::int64_t width) {
  at::Tensor sum = at::full({1, channels, height, width}, 0.5F);
  for (const std::int64_t size : {4, 8, 16}) {
    const at::Tensor coarse = at::randn({1, channels, height / size + 2, width / size + 2});
    sum += 0.12 * at::upsample_bicubic2d(coarse, {height, width}, /*align_corners=*/false);
  }
  return sum.squeeze(0);
}

/// Inputs for `stabilise`: a noisy scene that moves by (2, -1) pixels, with a slightly wrong flow,
/// a few pixels that change, and different detail in each upscaled frame.
struct MovingScene {
  StabiliserHistory history;
  at::Tensor source, upscaled, motion;

  MovingScene(std::int64_t height, std::int64_t width, std::int64_t scale) {
    at::manual_seed(7);
    const at::Tensor scene = texture(3, height + 1, width + 2);
    const auto noisy = [](const at::Tensor& frame, double sigma) {
      return frame + sigma * at::randn(frame.sizes());
    };
    const auto upscale = [&](const at::Tensor& frame) {
      return noisy(frame.repeat_interleave(scale, 1).repeat_interleave(scale, 2), 0.05);
    };
    history.source = noisy(scene.narrow(1, 1, height).narrow(2, 0, width), 0.003).clamp(0, 1);
    history.output = upscale(history.source).clamp(0, 1);
    const at::Tensor changes = 0.3 * (at::randn({1, height, width}) - 2.2).relu();
    source = (noisy(scene.narrow(1, 0, height).narrow(2, 2, width), 0.003) + changes).clamp(0, 1);
    upscaled = upscale(source);
    motion = at::tensor({2.0F, -1.0F}).view({2, 1, 1}) + 0.3 * (texture(2, height, width) - 0.5);
  }
};

}  // namespace oasis::frame_ops::test
