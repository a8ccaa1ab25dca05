#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "oasis/core/token_grid.h"

// Attention masks as integer expressions in a subset of Python (docs/attention-patterns.md).
namespace oasis::nn {

inline constexpr std::size_t kMaxExpressionLength = 1000;
/// The deepest allowed nesting of parentheses, calls and unary operators.
inline constexpr int kMaxExpressionDepth = 32;

struct MaskExpression {
  enum class Kind {
    number,
    query,   ///< qt, qy, qx
    key,     ///< kt, ky, kx
    offset,  ///< dt, dy, dx
    extent,  ///< T, H, W
    negate,
    add,
    subtract,
    multiply,
    floor_divide,
    modulo,
    abs,
    min,
    max,
    compare,
    logical_not,
    logical_and,
    logical_or,
  };
  enum class Comparison { less, less_equal, greater, greater_equal, equal, not_equal };

  Kind kind = Kind::number;
  std::size_t column = 1;  ///< the 1-based position of this node's token in the text
  std::int64_t value = 0;  ///< a number, or a variable's axis: 0 frames, 1 rows, 2 columns
  std::vector<MaskExpression> operands = {};
  /// For `compare`, the operators between successive operands.
  std::vector<Comparison> comparisons = {};
};

/// Parses `text`. For a syntax error, throws `oasis::Error` (usage) with the column of the error.
MaskExpression parse_mask_expression(std::string_view text);

/// Whether the expression uses no absolute coordinates of the query or the key.
bool depends_on_offsets_only(const MaskExpression& expression);

/// Throws `oasis::Error` (usage) if any subexpression could exceed 2^62 on this grid, judged by the
/// magnitudes of its operands. Otherwise evaluation in 64 bits is exact.
void require_no_overflow(const MaskExpression& expression, const TokenGrid& grid);

}  // namespace oasis::nn
