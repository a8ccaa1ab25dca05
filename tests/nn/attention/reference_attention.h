#pragma once

#include <torch/types.h>

#include <cmath>
#include <limits>
#include <string>
#include <vector>

#include "nn/attention/routed_attention.h"

// The definition of routed attention, for small grids: everything here takes memory and time by the
// square of the number of tokens.

namespace oasis::nn {

/// The keys (second axis) that each query (first axis) of a head sees: `[N, N]` bool on the CPU.
inline at::Tensor visible_keys(const std::string& kind, const TokenGrid& grid,
                               const AttentionWindow& window) {
  /// Whether positions `at` `[N]` of one axis are at most window / 2 apart: `[N, N]`.
  const auto near = [](const at::Tensor& at, std::int64_t extent) {
    return (at.unsqueeze(1) - at.unsqueeze(0)).abs().le(extent / 2);
  };
  const auto token = at::arange(grid.count(), at::kLong);
  const AttentionWindow seen = kind == "window"
                                   ? window
                                   : AttentionWindow{kind == "intra" ? 1 : 2 * grid.frames - 1,
                                                     2 * grid.rows - 1, 2 * grid.cols - 1};
  return near(token.floor_divide(grid.per_frame()), seen.frames)
      .logical_and(near(token.floor_divide(grid.cols).remainder(grid.rows), seen.rows))
      .logical_and(near(token.remainder(grid.cols), seen.cols));
}

struct ReferenceAttention {
  at::Tensor out;  ///< `[B, N, heads, D]`, double
  at::Tensor lse;  ///< `[B, heads, N]`, double: log of the sum of exp(scaled logit) over own keys
};

/// The dense masked softmax in double, differentiable. Arguments as for `routed_attention`.
inline ReferenceAttention reference_attention(const at::Tensor& q, const at::Tensor& k,
                                              const at::Tensor& v, const TokenGrid& grid,
                                              const std::vector<std::string>& kinds,
                                              const AttentionWindow& window) {
  check_window(window);
  const double scale = 1 / std::sqrt(static_cast<double>(q.size(3)));
  std::vector<at::Tensor> outs, lses;
  for (std::size_t h = 0; h < kinds.size(); ++h) {
    const auto head = [h](const at::Tensor& x) {
      return x.select(2, static_cast<std::int64_t>(h)).to(at::kDouble);
    };
    const auto hidden = visible_keys(kinds[h], grid, window).logical_not().to(q.device());
    const auto logits = (at::matmul(head(q), head(k).transpose(1, 2)) * scale)
                            .masked_fill(hidden, -std::numeric_limits<double>::infinity());
    lses.push_back(at::logsumexp(logits, -1));
    outs.push_back(at::matmul((logits - lses.back().unsqueeze(-1)).exp(), head(v)));
  }
  return {at::stack(outs, 2), at::stack(lses, 1)};
}

}  // namespace oasis::nn
