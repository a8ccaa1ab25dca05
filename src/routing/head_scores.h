#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "nn/attention/routed_attention.h"
#include "oasis/core/token_grid.h"
#include "oasis/routing/head_scores.h"

namespace oasis::routing {

/// The scores that `score_sums` computes together.
inline constexpr std::array kScores = {Score::forward_floor, Score::reverse, Score::leaked_mass};

/// "forward_floor", "reverse", "leaked_mass" or "output".
std::string to_string(Score score);

/// One score out of `[layers, heads, scores, patterns]`: `[layers, heads, patterns]`. The patterns
/// are those of `ScoreOptions`. `Score::output` is alone on its axis.
at::Tensor select(const at::Tensor& scores, Score score);

/// Throws `oasis::Error` (usage) for an even window, an eps outside (0, 1), or patterns that are
/// unknown, repeated or missing.
void check_score_options(const ScoreOptions& options);

/// All scores of every head, summed over the queries: `[B, heads, scores, patterns]` in float64 on
/// the CPU. q and k `[B, N, heads, D]` as they enter the softmax (after norm and RoPE), N =
/// grid.count() in (frame, row, column) order; logits are q·k / sqrt(D).
///
/// Intra-frame and one window share a fused pass over the keys, each further window takes another,
/// and all other patterns share one that evaluates their masks. Logits are formed in blocks, never
/// N² at once. On the CPU everything is in double, and sums are formed in an order that depends on
/// neither the batch nor the threads. On a GPU logits are in float32.
at::Tensor score_sums(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                      const ScoreOptions& options);

/// Attention as a picture: tokens in their order (frame, row, column) fall into `side` cells along
/// both axes, and each row of the result says how the mean query of its cell shares out its
/// attention: `[B, heads, side, side]`, rows add up to 1. q and k as above, N at least `side`.
/// Memory for a few megabytes of weights, never N².
at::Tensor pooled_attention(const at::Tensor& q, const at::Tensor& k, std::int64_t side);

/// The attention of one token's query: `[B, heads, N]`, rows add up to 1. q and k as above.
at::Tensor query_attention(const at::Tensor& q, const at::Tensor& k, std::int64_t token);

}  // namespace oasis::routing
