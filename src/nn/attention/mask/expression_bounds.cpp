#include "nn/attention/mask/expression_bounds.h"

#include <algorithm>
#include <functional>

namespace oasis::nn {
namespace {

class IntervalEvaluator {
 public:
  IntervalEvaluator(const TokenBox& queries, const TokenBox& keys, const TokenGrid& grid)
      : queries_(queries), keys_(keys), extent_{grid.frames, grid.rows, grid.cols} {}

  Coverage coverage(const MaskExpression& expression) {
    const Interval selected = truth(evaluate(expression));
    if (may_divide_by_zero_ || selected.low != selected.high) return Coverage::unknown;
    return selected.low == 1 ? Coverage::all : Coverage::none;
  }

 private:
  using Kind = MaskExpression::Kind;
  using Comparison = MaskExpression::Comparison;

  static Interval boolean(bool always, bool ever) { return {always ? 1 : 0, ever ? 1 : 0}; }
  static Interval inverted(Interval holds) { return {1 - holds.high, 1 - holds.low}; }
  static Interval truth(Interval a) { return compared(Comparison::not_equal, a, {0, 0}); }

  static Interval compared(Comparison comparison, Interval a, Interval b) {
    const Interval less = boolean(a.high < b.low, a.low < b.high);
    const Interval greater = boolean(b.high < a.low, b.low < a.high);
    if (comparison == Comparison::less) return less;
    if (comparison == Comparison::greater) return greater;
    if (comparison == Comparison::less_equal) return inverted(greater);
    if (comparison == Comparison::greater_equal) return inverted(less);
    const Interval differs{less.low | greater.low, less.high | greater.high};
    return comparison == Comparison::equal ? inverted(differs) : differs;
  }

  /// Bounds `f` by evaluating it at the ends of both intervals. `f` must be monotonic in each
  /// operand.
  template <class Operation>
  static Interval at_corners(Interval a, Interval b, Operation f) {
    const auto [low, high] =
        std::minmax({f(a.low, b.low), f(a.low, b.high), f(a.high, b.low), f(a.high, b.high)});
    return {low, high};
  }

  Interval divided(Kind kind, Interval a, Interval b) {
    if (b.low <= 0 && b.high >= 0) {
      may_divide_by_zero_ = true;
      return {0, 0};
    }
    const Interval quotient = at_corners(a, b, [](std::int64_t x, std::int64_t y) {
      return x / y - (x % y != 0 && (x < 0) != (y < 0) ? 1 : 0);
    });
    if (kind == Kind::floor_divide) return quotient;
    if (b.low == b.high && quotient.low == quotient.high) {
      return {a.low - quotient.low * b.low, a.high - quotient.low * b.low};
    }
    return b.low > 0 ? Interval{0, b.high - 1} : Interval{b.low + 1, 0};
  }

  Interval arithmetic(Kind kind, Interval a, Interval b) {
    if (kind == Kind::add) return {a.low + b.low, a.high + b.high};
    if (kind == Kind::subtract) return {a.low - b.high, a.high - b.low};
    if (kind == Kind::multiply) return at_corners(a, b, std::multiplies());
    if (kind == Kind::min) return {std::min(a.low, b.low), std::min(a.high, b.high)};
    if (kind == Kind::max) return {std::max(a.low, b.low), std::max(a.high, b.high)};
    return divided(kind, a, b);
  }

  Interval leaf(const MaskExpression& node) {
    if (node.kind == Kind::number) return {node.value, node.value};
    const auto axis = static_cast<std::size_t>(node.value);
    if (node.kind == Kind::query) return queries_[axis];
    if (node.kind == Kind::key) return keys_[axis];
    if (node.kind == Kind::offset) return arithmetic(Kind::subtract, keys_[axis], queries_[axis]);
    return {extent_[axis], extent_[axis]};
  }

  Interval chain(const MaskExpression& node, Interval left) {
    Interval holds{1, 1};
    for (std::size_t i = 0; i < node.comparisons.size() && holds.high == 1; ++i) {
      const Interval right = evaluate(node.operands[i + 1]);
      holds = arithmetic(Kind::min, holds, compared(node.comparisons[i], left, right));
      left = right;
    }
    return holds;
  }

  /// As in Python, `and` and `or` return one of their operands, not a boolean.
  Interval logical(const MaskExpression& node, Interval left) {
    const bool is_and = node.kind == Kind::logical_and;
    const Interval takes_right = is_and ? truth(left) : inverted(truth(left));
    if (takes_right.high == 0) return left;
    const Interval right = evaluate(node.operands[1]);
    if (takes_right.low == 1) return right;
    const Interval kept =
        is_and ? Interval{0, 0} : Interval{left.low == 0 ? 1 : left.low, left.high};
    return {std::min(kept.low, right.low), std::max(kept.high, right.high)};
  }

  Interval evaluate(const MaskExpression& node) {
    if (node.operands.empty()) return leaf(node);
    Interval a = evaluate(node.operands.front());
    if (node.kind == Kind::compare) return chain(node, a);
    if (node.kind == Kind::logical_and || node.kind == Kind::logical_or) return logical(node, a);
    if (node.kind == Kind::logical_not) return inverted(truth(a));
    if (node.kind == Kind::negate) return {-a.high, -a.low};
    if (node.kind == Kind::abs) {
      return {std::max<std::int64_t>({0, a.low, -a.high}), std::max(-a.low, a.high)};
    }
    for (std::size_t i = 1; i < node.operands.size(); ++i) {
      a = arithmetic(node.kind, a, evaluate(node.operands[i]));
    }
    return a;
  }

  TokenBox queries_, keys_;
  std::array<std::int64_t, 3> extent_;
  bool may_divide_by_zero_ = false;
};

}  // namespace

Coverage expression_coverage(const MaskExpression& expression, const TokenBox& queries,
                             const TokenBox& keys, const TokenGrid& grid) {
  return IntervalEvaluator(queries, keys, grid).coverage(expression);
}

}  // namespace oasis::nn
