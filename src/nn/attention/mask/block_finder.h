#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <vector>

#include "nn/attention/mask/key_finder.h"

namespace oasis::nn {

/// A group of queries, and exactly those keys that at least one of them attends to.
struct MaskBlock {
  at::Tensor queries;      ///< `[Q]` token indices
  at::Tensor keys;         ///< `[K]` token indices, ascending
  at::Tensor mask;         ///< `[Q, K]` bool; undefined if every query attends to every key
  std::int64_t pairs = 0;  ///< the number of (query, key) pairs that the mask selects
};

/// Splits a pattern's mask on one grid into blocks, on the CPU. The pattern must outlive the
/// finder.
class BlockFinder {
 public:
  /// If `transposed`, queries and keys exchange roles, and a block may have no keys.
  BlockFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed = false);

  /// Groups all tokens into boxes of queries that share many keys. Boxes are one frame deep for a
  /// spatial pattern, span frames for a temporal one, and are strided for a dilated one. A box
  /// grows until it has `wanted` tokens, and never beyond `most`.
  std::vector<at::Tensor> split(std::int64_t wanted, std::int64_t most) const;

  /// Returns the keys and the mask for `queries`. Throws the same errors as `mask_rows`.
  MaskBlock block(const at::Tensor& queries) const;

  const KeyFinder& keys() const { return keys_; }

 private:
  using Axes = std::array<std::int64_t, 3>;  ///< frames, rows, columns

  Axes position(std::int64_t token) const { return token_position(token, grid_); }
  at::Tensor attended_keys(const at::Tensor& queries) const;
  at::Tensor tokens_in_box(const Axes& origin, const Axes& box, const Axes& stride) const;
  Axes choose_stride() const;
  Axes choose_box(const Axes& stride, std::int64_t wanted, std::int64_t most) const;

  KeyFinder keys_;
  TokenGrid grid_;
  Axes extent_;
};

}  // namespace oasis::nn
