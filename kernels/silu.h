#pragma once

#include <device_intrinsics.h>

/// The arithmetic that the kernels of Wan2.1's VAE share.
namespace oasis::kernels {

constexpr float kLeastPixelNorm = 1e-12f;

/// 1 + e^-x.
OASIS_DEVICE float sigmoid_denominator(float x) {
  constexpr float kMinusLog2E = -1.4426950408889634f;
  return 1.0f + exp2_approx(kMinusLog2E * x);
}

OASIS_DEVICE float silu(float x) { return divide_approx(x, sigmoid_denominator(x)); }

/// Returns the factor by which the RMS norm scales a pixel, given its sum of squares.
OASIS_DEVICE float pixel_norm_scale(float squares, int channels) {
  return sqrtf(static_cast<float>(channels)) / fmaxf(sqrtf(squares), kLeastPixelNorm);
}

}  // namespace oasis::kernels
