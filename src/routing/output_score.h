#pragma once

#include <ATen/core/Tensor.h>

#include "oasis/core/token_grid.h"
#include "oasis/model/network.h"
#include "oasis/routing/head_scores.h"

namespace oasis::routing {

/// Runs the DiT on a latent `[1, C, T, H, W]` with global attention, and returns `Score::output`
/// averaged over the tokens: `[layers, heads, patterns]`, float64 on the CPU. Choosing a head's
/// pattern by its output error follows Sparse VideoGen (arXiv 2502.01776).
at::Tensor output_scores(const model::Network& network, const at::Tensor& latent,
                         const TokenGrid& grid, const ScoreOptions& options);

}  // namespace oasis::routing
