#include "nn/attention/mask/mask_expression.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kLargestMagnitude = std::int64_t{1} << 62;

/// Recursive descent, with one method per level of Python's operator precedence.
class ExpressionParser {
 public:
  explicit ExpressionParser(std::string_view text) : text_(text) { advance(); }

  MaskExpression whole() {
    MaskExpression expression = disjunction();
    if (token_ == "/") fail("write // for integer division");
    if (token_ == "=") fail("write == to compare");
    if (!token_.empty()) expected("an operator");
    return expression;
  }

 private:
  using Kind = MaskExpression::Kind;
  using Comparison = MaskExpression::Comparison;
  using Level = MaskExpression (ExpressionParser::*)();
  template <class Meaning>
  using Symbols = std::initializer_list<std::pair<std::string_view, Meaning>>;

  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  static bool is_word(char c) {
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  }

  std::size_t column() const { return start_ + 1; }

  [[noreturn]] void fail(const std::string& reason) const {
    throw Error(ExitCode::usage, fmt::format("column {} of {:?}: {}", column(), text_, reason));
  }

  [[noreturn]] void expected(const char* what) const {
    fail(token_.empty() ? fmt::format("expected {}, but the expression ends", what)
                        : fmt::format("expected {}, not {:?}", what, token_));
  }

  void advance() {
    start_ = std::min(text_.find_first_not_of(" \t\r\n", start_ + token_.size()), text_.size());
    const std::string_view rest = text_.substr(start_);
    auto length = static_cast<std::size_t>(std::ranges::find_if_not(rest, is_word) - rest.begin());
    for (const std::string_view pair : {"//", "<=", ">=", "==", "!=", "**"}) {
      if (rest.starts_with(pair)) length = 2;
    }
    token_ = rest.substr(0, std::max<std::size_t>(length, 1));
  }

  bool accept(std::string_view symbol) {
    if (token_ != symbol) return false;
    advance();
    return true;
  }

  template <class Meaning>
  std::optional<Meaning> accept_any(Symbols<Meaning> symbols) {
    for (const auto& [symbol, meaning] : symbols) {
      if (accept(symbol)) return meaning;
    }
    return std::nullopt;
  }

  MaskExpression nested(Level level) {
    if (++depth_ > kMaxExpressionDepth) {
      fail(fmt::format("more than {} levels of nesting", kMaxExpressionDepth));
    }
    MaskExpression expression = (this->*level)();
    --depth_;
    return expression;
  }

  MaskExpression left_associative(Level operand, Symbols<Kind> symbols) {
    MaskExpression left = (this->*operand)();
    for (std::size_t at = column(); const auto kind = accept_any(symbols); at = column()) {
      MaskExpression node{*kind, at};
      node.operands.push_back(std::move(left));
      node.operands.push_back((this->*operand)());
      left = std::move(node);
    }
    return left;
  }

  MaskExpression disjunction() {
    return left_associative(&ExpressionParser::conjunction, {{"or", Kind::logical_or}});
  }

  MaskExpression conjunction() {
    return left_associative(&ExpressionParser::inversion, {{"and", Kind::logical_and}});
  }

  MaskExpression inversion() {
    MaskExpression node{Kind::logical_not, column()};
    if (!accept("not")) return comparison();
    node.operands.push_back(nested(&ExpressionParser::inversion));
    return node;
  }

  MaskExpression comparison() {
    MaskExpression node{Kind::compare, column()};
    node.operands.push_back(sum());
    while (const auto next = accept_any<Comparison>({{"<", Comparison::less},
                                                     {"<=", Comparison::less_equal},
                                                     {">", Comparison::greater},
                                                     {">=", Comparison::greater_equal},
                                                     {"==", Comparison::equal},
                                                     {"!=", Comparison::not_equal}})) {
      node.comparisons.push_back(*next);
      node.operands.push_back(sum());
    }
    if (node.comparisons.empty()) return std::move(node.operands.front());
    return node;
  }

  MaskExpression sum() {
    return left_associative(&ExpressionParser::term, {{"+", Kind::add}, {"-", Kind::subtract}});
  }

  MaskExpression term() {
    return left_associative(
        &ExpressionParser::factor,
        {{"*", Kind::multiply}, {"//", Kind::floor_divide}, {"%", Kind::modulo}});
  }

  MaskExpression factor() {
    MaskExpression node{Kind::negate, column()};
    if (accept("+")) return nested(&ExpressionParser::factor);
    if (!accept("-")) return atom();
    node.operands.push_back(nested(&ExpressionParser::factor));
    return node;
  }

  MaskExpression atom() {
    if (accept("(")) {
      MaskExpression inner = nested(&ExpressionParser::disjunction);
      if (!accept(")")) expected("an operator or )");
      return inner;
    }
    if (token_.empty() || !is_word(token_.front())) expected("a number, a variable or (");
    if (is_digit(token_.front())) return number();
    const std::size_t at = column();
    const auto function =
        accept_any<Kind>({{"abs", Kind::abs}, {"min", Kind::min}, {"max", Kind::max}});
    return function ? call(*function, at) : variable();
  }

  MaskExpression number() {
    MaskExpression node{Kind::number, column()};
    if (!std::ranges::all_of(token_, is_digit) || (token_.size() > 1 && token_.front() == '0')) {
      expected("a decimal integer without leading zeros");
    }
    const auto read = std::from_chars(token_.data(), token_.data() + token_.size(), node.value);
    if (read.ec != std::errc() || node.value > kLargestMagnitude) {
      fail("overflow: numbers may be up to 2^62");
    }
    advance();
    return node;
  }

  MaskExpression call(Kind function, std::size_t at) {
    MaskExpression node{function, at};
    if (!accept("(")) expected("(");
    node.operands.push_back(nested(&ExpressionParser::disjunction));
    while (function != Kind::abs && accept(",")) {
      node.operands.push_back(nested(&ExpressionParser::disjunction));
    }
    if (function != Kind::abs && node.operands.size() < 2) expected("a second argument");
    if (!accept(")")) expected("an operator or )");
    return node;
  }

  MaskExpression variable() {
    constexpr std::array<std::string_view, 12> names = {"qt", "qy", "qx", "kt", "ky", "kx",
                                                        "dt", "dy", "dx", "T",  "H",  "W"};
    constexpr std::array kinds = {Kind::query, Kind::key, Kind::offset, Kind::extent};
    const auto index = static_cast<std::size_t>(std::ranges::find(names, token_) - names.begin());
    if (index == names.size()) expected("one of qt qy qx kt ky kx dt dy dx T H W abs min max");
    MaskExpression node{kinds.at(index / 3), column(), static_cast<std::int64_t>(index % 3)};
    advance();
    return node;
  }

  std::string_view text_;
  std::string_view token_;  ///< the current token; empty at the end of the text
  std::size_t start_ = 0;   ///< the offset of `token_` in `text_`
  int depth_ = 0;
};

/// Returns an upper bound on the absolute value of `node`, and throws if it exceeds 2^62.
double checked_magnitude(const MaskExpression& node, const TokenGrid& grid) {
  using Kind = MaskExpression::Kind;
  if (node.kind == Kind::number) return static_cast<double>(node.value);
  if (node.operands.empty()) {
    return static_cast<double>(
        std::array{grid.frames, grid.rows, grid.cols}.at(static_cast<std::size_t>(node.value)));
  }
  std::vector<double> bounds;
  bounds.reserve(node.operands.size());
  for (const auto& operand : node.operands) bounds.push_back(checked_magnitude(operand, grid));
  double bound = std::ranges::max(bounds);
  if (node.kind == Kind::add || node.kind == Kind::subtract) bound = bounds[0] + bounds[1];
  if (node.kind == Kind::multiply) bound = bounds[0] * bounds[1];
  if (node.kind == Kind::floor_divide) bound = bounds[0];
  if (node.kind == Kind::modulo) bound = bounds[1];
  if (node.kind == Kind::compare || node.kind == Kind::logical_not) bound = 1;
  if (bound <= static_cast<double>(kLargestMagnitude)) return bound;
  throw Error(ExitCode::usage,
              fmt::format("column {}: overflow, since the value may exceed 2^62 on a {}x{}x{} "
                          "grid; reduce its operands with %",
                          node.column, grid.frames, grid.rows, grid.cols));
}

}  // namespace

MaskExpression parse_mask_expression(std::string_view text) {
  if (text.size() > kMaxExpressionLength) {
    throw Error(ExitCode::usage, fmt::format("the expression has {} characters; the limit is {}",
                                             text.size(), kMaxExpressionLength));
  }
  return ExpressionParser(text).whole();
}

bool depends_on_offsets_only(const MaskExpression& expression) {
  using Kind = MaskExpression::Kind;
  return expression.kind != Kind::query && expression.kind != Kind::key &&
         std::ranges::all_of(expression.operands, depends_on_offsets_only);
}

void require_no_overflow(const MaskExpression& expression, const TokenGrid& grid) {
  checked_magnitude(expression, grid);
}

}  // namespace oasis::nn
