#pragma once

#include <cstdint>

#include "core/cpu_clones.h"

namespace oasis::nn {

/// Converts `n` values to another type. Conversion to bf16 rounds to nearest, ties to even.
template <typename From, typename To>
OASIS_CLONES void cast_values(const From* from, To* to, std::int64_t n) {
  for (std::int64_t i = 0; i < n; ++i) to[i] = from[i];
}

}  // namespace oasis::nn
