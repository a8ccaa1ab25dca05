#include "routing/output_score.h"

#include <ATen/ATen.h>
#include <c10/util/ScopeExit.h>

#include <limits>
#include <vector>

#include "model/wan/wan_dit_block.h"
#include "nn/linear.h"

namespace oasis::routing {
namespace {

/// Scores one layer: `[heads, patterns]`. `changes` has each pattern's difference from global
/// attention, `[heads, N, D]`. `projection` `[dim, heads * D]` includes the gate, and `stream` is
/// `[N, dim]`.
at::Tensor layer_output_scores(const std::vector<at::Tensor>& changes, const at::Tensor& projection,
                               const at::Tensor& stream) {
  const at::Tensor columns =
      nn::separate_matrices(projection.unflatten(1, {changes.front().size(0), -1}).transpose(0, 1));
  // |Wd|² = dᵀ(WᵀW)d, so no head's change is ever expanded to the stream's width.
  const at::Tensor gram = at::bmm(columns.mT(), columns) / projection.size(0);
  const at::Tensor variance =
      stream.var(1, /*unbiased=*/true).clamp_min(std::numeric_limits<float>::min());
  std::vector<at::Tensor> scores;
  scores.reserve(changes.size());
  for (const at::Tensor& change : changes) {
    const at::Tensor squares = at::bmm(change, gram).mul_(change).sum(2).clamp_min_(0);
    scores.push_back((squares / variance).to(at::kDouble).mean(1));
  }
  return at::stack(scores, 1);
}

}  // namespace

at::Tensor output_scores(const model::Network& network, const at::Tensor& latent,
                         const TokenGrid& grid, const ScoreOptions& options) {
  std::vector<at::Tensor> changes, layers;
  const auto attend = [&](const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
    at::Tensor global = nn::find_pattern("global").attend(q, k, v, grid);
    const auto wide = at::promote_types(q.scalar_type(), at::kFloat);
    changes.clear();
    for (const std::string& name : options.patterns) {
      const at::Tensor sparse = nn::resolve_pattern(name, options.window).attend(q, k, v, grid);
      changes.push_back(nn::separate_matrices((sparse.to(wide) - global)[0].transpose(0, 1)));
    }
    return global;
  };
  std::vector<model::WanDitBlock*> blocks;
  const auto remove_hooks = c10::make_scope_exit([&blocks] {
    for (model::WanDitBlock* block : blocks) {
      block->self_attn->attend = nullptr;
      block->after_attention = nullptr;
    }
  });
  for (const auto& part : network.dit->modules(/*include_self=*/false)) {
    auto* block = part->as<model::WanDitBlock>();
    if (block == nullptr) continue;
    blocks.push_back(block);
    block->self_attn->attend = attend;
    block->after_attention = [&, block](const at::Tensor& stream, const at::Tensor& gate) {
      const at::Tensor projection = gate.unsqueeze(1) * block->self_attn->o->weight;
      layers.push_back(layer_output_scores(changes, projection, stream[0]));
    };
  }
  network.restore(latent);
  return at::stack(layers).cpu();
}

}  // namespace oasis::routing
