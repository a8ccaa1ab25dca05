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

/// Throws as `parse_mask_expression`. The pattern's `mask` throws `oasis::Error` (usage) for an
/// overflow or a division by zero.
std::unique_ptr<AttentionPattern> make_expression_pattern(std::string_view expression);

/// Null unless `pattern` is an expression.
const MaskExpression* expression_of(const AttentionPattern& pattern);

/// If `pattern` is a window or an expression of offsets only, its mask for every offset from a
/// query to a key: bool `[2 frames - 1, 2 rows - 1, 2 cols - 1]`, centred on offset 0. Otherwise
/// undefined.
at::Tensor offset_table(const AttentionPattern& pattern, const TokenGrid& grid);

}  // namespace oasis::nn
