#pragma once

#include <ATen/core/PhiloxRNGEngine.h>

#include <array>
#include <cstdint>

namespace oasis {

/// Philox4x32 with 10 rounds (Salmon et al., "Parallel random numbers: as easy as 1, 2, 3", 2011):
/// four random words that depend on nothing but a counter and a key.
using PhiloxCounter = std::array<std::uint32_t, 4>;
using PhiloxKey = std::array<std::uint32_t, 2>;

inline PhiloxCounter philox(PhiloxCounter counter, PhiloxKey key) {
  const auto join = [](std::uint64_t low, std::uint64_t high) { return low | high << 32; };
  at::philox_engine engine(join(key[0], key[1]), join(counter[2], counter[3]),
                           join(counter[0], counter[1]));
  return {engine(), engine(), engine(), engine()};
}

}  // namespace oasis
