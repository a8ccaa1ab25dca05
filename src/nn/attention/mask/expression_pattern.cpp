#include "nn/attention/mask/expression_pattern.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <array>
#include <cstdint>

#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/key_finder.h"
#include "nn/attention/mask/mask_expression.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

/// Evaluates a mask expression for many pairs of tokens at once. Operands broadcast, so each
/// subexpression is computed only along the axes that it depends on.
class ExpressionEvaluator {
 public:
  ExpressionEvaluator(const TokenCoordinates& query, const TokenCoordinates& key,
                      const TokenGrid& grid)
      : query_{query.frame, query.row, query.col},
        key_{key.frame, key.row, key.col},
        extent_{grid.frames, grid.rows, grid.cols} {}

  at::Tensor mask(const MaskExpression& expression) const {
    const Values result = evaluate(expression);
    if (!result.failure.defined() || !result.failure.any().item<bool>()) return result.truth();
    throw Error(
        ExitCode::usage,
        fmt::format("column {}: division by zero on a {}x{}x{} grid; guard the divisor, as "
                    "in max(1, abs(dt))",
                    result.failure.max().item<std::int64_t>(), extent_[0], extent_[1], extent_[2]));
  }

 private:
  using Kind = MaskExpression::Kind;
  using Comparison = MaskExpression::Comparison;

  /// Python short-circuits `and`, `or` and chained comparisons, but here all operands are computed.
  /// A division by zero is therefore recorded per element, and ignored where Python would have
  /// skipped it.
  struct Values {
    at::Tensor data;  ///< int64 or bool
    /// Per element, the position in the expression text of a division by zero, or 0. Undefined if
    /// no element divides by zero.
    at::Tensor failure = {};

    at::Tensor truth() const { return data.to(at::kBool); }
    at::Tensor integers() const { return data.to(at::kLong); }
    void inherit_failure(const Values& operand, const at::Tensor& reached = {}) {
      if (!operand.failure.defined()) return;
      const at::Tensor added = reached.defined() ? operand.failure * reached : operand.failure;
      failure = failure.defined() ? at::where(failure != 0, failure, added) : added;
    }
  };

  static at::Tensor constant(std::int64_t value) { return at::scalar_tensor(value, at::kLong); }

  static at::Tensor compared(Comparison comparison, const at::Tensor& a, const at::Tensor& b) {
    if (comparison == Comparison::less) return a < b;
    if (comparison == Comparison::less_equal) return a <= b;
    if (comparison == Comparison::greater) return a > b;
    if (comparison == Comparison::greater_equal) return a >= b;
    return comparison == Comparison::equal ? a == b : a != b;
  }

  Values leaf(const MaskExpression& node) const {
    if (node.kind == Kind::number) return {constant(node.value)};
    const auto axis = static_cast<std::size_t>(node.value);
    if (node.kind == Kind::query) return {query_.at(axis)};
    if (node.kind == Kind::key) return {key_.at(axis)};
    if (node.kind == Kind::offset) return {key_.at(axis) - query_.at(axis)};
    return {constant(extent_.at(axis))};
  }

  Values chain(const MaskExpression& node, Values left) const {
    Values result{at::Tensor(), left.failure};
    for (std::size_t i = 0; i < node.comparisons.size(); ++i) {
      const Values right = evaluate(node.operands[i + 1]);
      result.inherit_failure(right, result.data);
      const at::Tensor holds = compared(node.comparisons[i], left.integers(), right.integers());
      result.data = i == 0 ? holds : result.data & holds;
      left = right;
    }
    return result;
  }

  /// As in Python, `and` and `or` return one of their operands, not a boolean.
  static Values logical(Kind kind, Values left, const Values& right) {
    const bool is_and = kind == Kind::logical_and;
    const at::Tensor takes_right = is_and ? left.truth() : ~left.truth();
    left.inherit_failure(right, takes_right);
    if (left.data.scalar_type() == at::kBool && right.data.scalar_type() == at::kBool) {
      left.data = is_and ? left.data & right.data : left.data | right.data;
    } else {
      left.data = at::where(takes_right, right.integers(), left.integers());
    }
    return left;
  }

  static Values arithmetic(const MaskExpression& node, Values left, const Values& right) {
    left.inherit_failure(right);
    const at::Tensor a = left.integers();
    at::Tensor b = right.integers();
    if (node.kind == Kind::floor_divide || node.kind == Kind::modulo) {
      if (const at::Tensor zero = b == 0; zero.any().item<bool>()) {
        left.inherit_failure({at::Tensor(), zero * static_cast<std::int64_t>(node.column)});
        b = b + zero;
      }
    }
    if (node.kind == Kind::add) left.data = a + b;
    if (node.kind == Kind::subtract) left.data = a - b;
    if (node.kind == Kind::multiply) left.data = a * b;
    if (node.kind == Kind::floor_divide) left.data = a.div(b, "floor");
    if (node.kind == Kind::modulo) left.data = a.remainder(b);
    if (node.kind == Kind::min) left.data = at::minimum(a, b);
    if (node.kind == Kind::max) left.data = at::maximum(a, b);
    return left;
  }

  Values evaluate(const MaskExpression& node) const {
    if (node.operands.empty()) return leaf(node);
    Values result = evaluate(node.operands.front());
    if (node.kind == Kind::compare) return chain(node, result);
    if (node.kind == Kind::negate) result.data = -result.integers();
    if (node.kind == Kind::abs) result.data = result.integers().abs();
    if (node.kind == Kind::logical_not) result.data = ~result.truth();
    for (std::size_t i = 1; i < node.operands.size(); ++i) {
      const Values right = evaluate(node.operands[i]);
      result = node.kind == Kind::logical_and || node.kind == Kind::logical_or
                   ? logical(node.kind, result, right)
                   : arithmetic(node, result, right);
    }
    return result;
  }

  std::array<at::Tensor, 3> query_, key_;
  std::array<std::int64_t, 3> extent_;
};

/// Returns all query-to-key offsets of the grid, shaped to broadcast to `[frames, rows, columns]`
/// of offsets.
TokenCoordinates all_offsets(const TokenGrid& grid) {
  const auto along = [](std::int64_t extent) { return at::arange(1 - extent, extent, at::kLong); };
  return {along(grid.frames).view({-1, 1, 1}), along(grid.rows).view({-1, 1}), along(grid.cols)};
}

class ExpressionPattern final : public AttentionPattern {
 public:
  explicit ExpressionPattern(std::string_view text) : expression_(parse_mask_expression(text)) {}

  const MaskExpression& expression() const { return expression_; }

  at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                  const TokenGrid& grid) const override {
    try {
      require_no_overflow(expression_, grid);
      return ExpressionEvaluator(query, key, grid).mask(expression_);
    } catch (const Error& error) {
      throw Error(ExitCode::usage,
                  fmt::format("attention pattern '{}': {}", pattern_name(name()), error.what()));
    }
  }

  double pairs(const TokenGrid& grid) const override {
    const at::Tensor table = offset_table(*this, grid);
    if (!table.defined()) return AttentionPattern::pairs(grid);
    const TokenCoordinates offset = all_offsets(grid);
    const at::Tensor occurrences = (grid.frames - offset.frame.abs()) *
                                   (grid.rows - offset.row.abs()) * (grid.cols - offset.col.abs());
    return (occurrences * table).sum().item<double>();
  }

 private:
  MaskExpression expression_;
};

}  // namespace

std::unique_ptr<AttentionPattern> make_expression_pattern(std::string_view expression) {
  return std::make_unique<ExpressionPattern>(expression);
}

const MaskExpression* expression_of(const AttentionPattern& pattern) {
  const auto* defined = dynamic_cast<const ExpressionPattern*>(&pattern);
  return defined == nullptr ? nullptr : &defined->expression();
}

at::Tensor offset_table(const AttentionPattern& pattern, const TokenGrid& grid) {
  const MaskExpression* expression = expression_of(pattern);
  if (expression != nullptr ? !depends_on_offsets_only(*expression) : !window_of(pattern))
    return {};
  require_tokens(pattern, grid);
  const at::Tensor zero = at::scalar_tensor(0, at::kLong);
  return pattern.mask({zero, zero, zero}, all_offsets(grid), grid)
      .expand({2 * grid.frames - 1, 2 * grid.rows - 1, 2 * grid.cols - 1})
      .contiguous();
}

}  // namespace oasis::nn
