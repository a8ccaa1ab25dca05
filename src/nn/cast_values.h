#pragma once

#include <c10/util/BFloat16.h>

#include <bit>
#include <cstdint>

#include "core/cpu_clones.h"

namespace oasis::nn {

[[gnu::always_inline]] inline void store_value(float value, float& to) { to = value; }

/// Rounds as c10::BFloat16's constructor does, but without its branch, which stops vectorisation.
[[gnu::always_inline]] inline void store_value(float value, c10::BFloat16& to) {
  const auto bits = std::bit_cast<std::uint32_t>(value);
  const bool is_nan = (bits & 0x7FFFFFFFU) > 0x7F800000U;
  const std::uint32_t rounded = bits + 0x7FFFU + (bits >> 16U & 1U);
  to.x = static_cast<std::uint16_t>((is_nan ? 0x7FC00000U : rounded) >> 16U);
}

/// Converts `n` values to another type. Conversion to bf16 rounds to nearest, ties to even.
template <typename From, typename To>
OASIS_CLONES void cast_values(const From* from, To* to, std::int64_t n) {
  for (std::int64_t i = 0; i < n; ++i) to[i] = from[i];
}

}  // namespace oasis::nn
