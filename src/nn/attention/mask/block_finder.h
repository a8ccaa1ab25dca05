#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <vector>

#include "oasis/nn/attention_pattern.h"

namespace oasis::nn {

/// Throws `oasis::Error` for an empty grid.
void require_tokens(const AttentionPattern& pattern, const TokenGrid& grid);

/// The mask of `pattern` for the tokens `queries` (indices, `[Q]`) and all keys: `[Q, N]` bool on
/// the CPU. Throws `oasis::Error` if the pattern's result is invalid or a query has no key.
at::Tensor mask_rows(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& queries);

/// Some queries with exactly the keys that at least one of them attends to.
struct MaskBlock {
  at::Tensor queries;      ///< `[Q]` token indices
  at::Tensor keys;         ///< `[K]` token indices, ascending
  at::Tensor mask;         ///< `[Q, K]` bool; undefined if every query attends to every key
  std::int64_t pairs = 0;  ///< that the mask selects
};

/// Cuts a pattern's mask on one grid into blocks, on the CPU. A mask of offsets only is looked up
/// in its table; any other is evaluated for all pairs. The pattern must outlive it.
class BlockFinder {
 public:
  /// If `transposed`, queries and keys exchange roles, and a block may have no keys.
  BlockFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed = false);

  /// Groups all tokens into boxes of queries that share many keys: flat for a pattern that stays
  /// within a frame, deep for one that follows time, strided for a dilated one. A box grows until
  /// it has `wanted` tokens, and never beyond `most`.
  std::vector<at::Tensor> split(std::int64_t wanted, std::int64_t most) const;

  /// Throws as `mask_rows`.
  MaskBlock block(const at::Tensor& queries) const;

 private:
  using Axes = std::array<std::int64_t, 3>;  ///< frames, rows, columns

  Axes position(std::int64_t token) const;
  at::Tensor evaluate(const TokenCoordinates& query, const TokenCoordinates& key,
                      at::IntArrayRef shape) const;
  at::Tensor attended_keys(const at::Tensor& queries) const;
  at::Tensor keys_from_table(const at::Tensor& queries) const;
  at::Tensor mask_from_table(const at::Tensor& queries, const at::Tensor& keys) const;
  at::Tensor tokens_in_box(const Axes& origin, const Axes& box, const Axes& stride) const;
  Axes choose_stride() const;
  Axes choose_box(const Axes& stride, std::int64_t wanted, std::int64_t most) const;

  const AttentionPattern& pattern_;
  TokenGrid grid_;
  Axes extent_;
  bool transposed_;
  at::Tensor table_;                      ///< `offset_table`, as the roles require
  std::vector<std::int64_t> table_rows_;  ///< its rows that select a key
};

}  // namespace oasis::nn
