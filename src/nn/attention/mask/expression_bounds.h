#pragma once

#include <array>
#include <cstdint>

#include "nn/attention/mask/mask_expression.h"

// Interval arithmetic on mask expressions, which bounds the mask for whole boxes of tokens at once.
namespace oasis::nn {

/// Both ends are included.
struct Interval {
  std::int64_t low, high;
};

using TokenBox = std::array<Interval, 3>;  ///< frames, rows, columns

enum class Coverage { none, unknown, all };

/// Returns whether the expression selects none or all of the (query, key) pairs of the two boxes.
/// The result is `unknown` if the bounds do not decide, or if a pair might divide by zero. The
/// expression must have passed `require_no_overflow`.
Coverage expression_coverage(const MaskExpression& expression, const TokenBox& queries,
                             const TokenBox& keys, const TokenGrid& grid);

}  // namespace oasis::nn
