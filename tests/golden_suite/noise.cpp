#include "noise.h"

namespace oasis::golden {
namespace {

// The i-th 32 random bits of the stream that `start` names.
std::uint32_t noise(std::uint32_t start, std::uint32_t i) {
  std::uint32_t x = start + 2654435761U * i;
  x ^= x >> 16;
  x *= 0x85ebca6bU;
  x ^= x >> 13;
  x *= 0xc2b2ae35U;
  x ^= x >> 16;
  return x;
}

}  // namespace

void fill_with_noise(std::uint8_t* values, std::int64_t count, std::uint32_t start) {
  for (std::int64_t i = 0; i < count; ++i) {
    values[i] = static_cast<std::uint8_t>(noise(start, static_cast<std::uint32_t>(i)) >> 24);
  }
}

void fill_with_noise(float* values, std::int64_t count, std::uint32_t start, double scale,
                     double shift) {
  for (std::int64_t i = 0; i < count; ++i) {
    const double u = noise(start, static_cast<std::uint32_t>(i)) / 4294967296.0 - 0.5;
    // The reference rounds the product before it adds: no fused multiply-add.
    const volatile double product = u * scale;
    values[i] = static_cast<float>(product + shift);
  }
}

}  // namespace oasis::golden
