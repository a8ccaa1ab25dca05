#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>

namespace oasis::nn {

/// Clamps x, also NaN, to ±`limit`. It compares bit patterns, because GCC turns a clamp of floats
/// into branches, which it cannot vectorise for AVX2.
[[gnu::always_inline]] inline float clamp_magnitude(float x, float limit) {
  const std::int32_t magnitude =
      std::min(std::bit_cast<std::int32_t>(std::abs(x)), std::bit_cast<std::int32_t>(limit));
  return std::copysign(std::bit_cast<float>(magnitude), x);
}

/// Approximates e^x as 2^n * p(f), with a relative error below 2e-7 for |x| <= `limit` <= 87. Other
/// inputs, including NaN, are clamped to ±`limit`.
[[gnu::always_inline]] inline float fast_exp(float x, float limit = 87) {
  const float clamped = clamp_magnitude(x, limit);
  constexpr float round_magic = 12582912.0F;  // 1.5 * 2^23: adding it rounds to a whole number
  const float shifted = clamped * 1.44269504F + round_magic;
  const float n = shifted - round_magic;
  const float f = clamped - n * 0.693359375F + n * 2.12194440e-4F;
  float p = 1.9875691500e-4F;
  p = p * f + 1.3981999507e-3F;
  p = p * f + 8.3334519073e-3F;
  p = p * f + 4.1665795894e-2F;
  p = p * f + 1.6666665459e-1F;
  p = p * f + 5.0000001201e-1F;
  const float value = p * f * f + f + 1.0F;
  const auto bits = (static_cast<std::int32_t>(n) + 127) << 23;
  return value * std::bit_cast<float>(bits);
}

/// Approximates 2^x for |x| <= 126, with a relative error below 3e-7 and half the instructions of
/// `fast_exp`. NaN is propagated.
[[gnu::always_inline]] inline float fast_exp2(float x) {
  constexpr float round_magic = 12582912.0F + 127;  // leaves the biased exponent in the low bits
  const float shifted = x + round_magic;
  const float f = x - (shifted - round_magic);
  float p = 1.326473523e-3F;  // coefficients of a minimax polynomial on [-0.5, 0.5]
  p = p * f + 9.671517535e-3F;
  p = p * f + 5.550733769e-2F;
  p = p * f + 2.402224201e-1F;
  p = p * f + 6.931469776e-1F;
  return (p * f + 1) * std::bit_cast<float>(std::bit_cast<std::uint32_t>(shifted) << 23U);
}

}  // namespace oasis::nn
