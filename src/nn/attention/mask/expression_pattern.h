#pragma once

#include <ATen/core/Tensor.h>

#include <memory>
#include <string_view>

#include "nn/attention/mask/mask_expression.h"
#include "oasis/nn/attention_pattern.h"

namespace oasis::nn {

/// Whether an entry of a head map has the form `NAME=EXPRESSION`.
inline bool is_definition(std::string_view entry) {
  return entry.find('=') != std::string_view::npos;
}

/// Creates a pattern from an expression, and throws the same errors as `parse_mask_expression`. The
/// pattern's `mask` throws `oasis::Error` (usage) for an overflow or a division by zero.
std::unique_ptr<AttentionPattern> make_expression_pattern(std::string_view expression);

/// Returns the expression that defines `pattern`, or null if it is not defined by one.
const MaskExpression* expression_of(const AttentionPattern& pattern);

/// Returns the mask for every query-to-key offset: bool `[2 frames - 1, 2 rows - 1, 2 cols - 1]`,
/// centred on offset 0. Returns an undefined tensor unless `pattern` is a window or an expression
/// that depends only on offsets.
at::Tensor offset_table(const AttentionPattern& pattern, const TokenGrid& grid);

}  // namespace oasis::nn
