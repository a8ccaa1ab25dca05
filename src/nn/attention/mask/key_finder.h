#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "oasis/nn/attention_pattern.h"

namespace oasis::nn {

/// Throws `oasis::Error` for an empty grid.
void require_tokens(const AttentionPattern& pattern, const TokenGrid& grid);

/// The mask of `pattern` for the tokens `queries` (indices, `[Q]`) and all keys: `[Q, N]` bool on
/// the CPU. Throws `oasis::Error` if the pattern's result is invalid or a query has no key.
at::Tensor mask_rows(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& queries);

using TokenSpan = std::span<const std::int64_t>;

inline TokenSpan indices_of(const at::Tensor& tokens) {
  return {tokens.const_data_ptr<std::int64_t>(), static_cast<std::size_t>(tokens.numel())};
}

/// Returns the frame, row and column of a token index.
inline std::array<std::int64_t, 3> token_position(std::int64_t token, const TokenGrid& grid) {
  return {token / grid.per_frame(), token / grid.cols % grid.rows, token % grid.cols};
}

struct AttendedKey {
  std::int64_t token;
  std::uint64_t queries;  ///< bit i is set if query i attends to this key
};

/// Finds the keys that a few queries attend to, on the CPU. A mask that depends only on offsets is
/// looked up in its offset table. Other expressions are evaluated where interval arithmetic does
/// not decide, and a mask function is evaluated for all pairs. Thread-safe. The pattern must
/// outlive the finder.
class KeyFinder {
 public:
  static constexpr std::size_t kMostQueries = 64;

  /// If `transposed`, queries and keys exchange roles, and a query may have no keys.
  KeyFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed);

  /// Overwrites `keys` with the keys of 1 to `kMostQueries` queries, in ascending order. Throws the
  /// same errors as `mask_rows`.
  void find(TokenSpan queries, std::vector<AttendedKey>& keys) const;

 private:
  void look_up(TokenSpan queries, std::vector<AttendedKey>& keys) const;
  void evaluate(TokenSpan queries, std::vector<AttendedKey>& keys) const;

  const AttentionPattern& pattern_;
  TokenGrid grid_;
  bool transposed_;
  /// `offset_table`, packed for runs of queries in one row: bit i of an entry is the mask for the
  /// query that is i columns (in `dilated_`, i * `dilation_` columns) further right. Both are empty
  /// if the mask has no offset table.
  std::vector<std::uint64_t> adjacent_, dilated_;
  std::int64_t dilation_ = 0;      ///< the greatest common divisor of the selected column offsets
  std::vector<char> row_selects_;  ///< for each row of the offset table, whether it selects any key
};

}  // namespace oasis::nn
