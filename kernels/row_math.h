#pragma once

#include <cmath>

#include "kernels/host_device.h"

/// The arithmetic of the DiT's row operations, shared by the CUDA kernels and the CPU loops.
namespace oasis::kernels {

/// Returns 1 / sqrt(mean square + eps), from the sum of a row's squares.
OASIS_SHARED_INLINE float inverse_rms(float squares, int channels, float eps) {
  return 1.0F / sqrtf(squares / static_cast<float>(channels) + eps);
}

/// Rotates a pair of channels by the angle with this cosine and sine.
OASIS_SHARED_INLINE void rotate_pair(float& real, float& imaginary, float cosine, float sine) {
  const float rotated = real * cosine - imaginary * sine;
  imaginary = real * sine + imaginary * cosine;
  real = rotated;
}

/// Returns the u for which the tanh approximation of GELU is x / (1 + 2^u).
OASIS_SHARED_INLINE float gelu_exponent(float x) {
  constexpr float kLinear = -2.0F * 0.7978845608028654F * 1.4426950408889634F;
  constexpr float kCubic = 0.044715F * kLinear;
  return x * (kLinear + kCubic * (x * x));
}

}  // namespace oasis::kernels
