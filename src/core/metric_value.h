#pragma once

#include <cmath>

namespace oasis {

/// Whether two values that a user's metric gave on the fixed pair of frames (eval/fixed_pair.h)
/// show that it was changed in between. The limit allows for the rounding of other devices. A NaN
/// stands for an unknown value, and differs from nothing.
inline bool metric_values_differ(double a, double b) {
  return std::abs(a - b) > 1e-3 * std::abs(a) + 2e-4;
}

}  // namespace oasis
