#include "model/flashvsr/network/transformer.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>

#include <algorithm>

#include "nn/rope.h"

namespace oasis::flashvsr {
namespace {

/// Parts `[blocks, tokens, heads, D]` -> `[heads, blocks, D]`, float32.
at::Tensor block_means(at::TensorList parts) {
  std::vector<at::Tensor> means;
  for (const at::Tensor& part : parts) means.push_back(part.mean(1, false, at::kFloat));
  return at::cat(means).transpose(0, 1);
}

/// A copy of the last `count` blocks of the chunk's own, behind those of the cache, if any.
at::Tensor newest(at::TensorList parts, std::int64_t count) {
  const auto last = [](const at::Tensor& x, std::int64_t blocks) {
    return x.narrow(0, x.size(0) - blocks, blocks);
  };
  const auto own = std::min(count, parts.back().size(0));
  return at::cat({last(parts.front(), count - own), last(parts.back(), own)});
}

}  // namespace

Transformer::Transformer(std::shared_ptr<model::WanDit> dit, const StreamSettings& settings,
                         const BlockSize& block)
    : dit_(std::move(dit)), settings_(settings), block_(block) {
  dit_->set_attention([this](std::int64_t layer, const at::Tensor& q, const at::Tensor& k,
                             const at::Tensor& v) { return attend(layer, q, k, v); });
}

at::Tensor Transformer::forward(const at::Tensor& latent, const at::Tensor& tokens) {
  const at::NoGradGuard no_grad;
  const TokenGrid grid{latent.size(2), latent.size(3) / 2, latent.size(4) / 2};
  const TokenGrid blocks{grid.frames / block_.frames, grid.rows / block_.rows,
                         grid.cols / block_.cols};
  if (blocks != blocks_) {
    near_.clear();
    all_near_.clear();
  }
  blocks_ = blocks;

  // Tokens stay in the order of blocks through all layers: a block takes the place of a frame.
  const auto numbers = at::arange(grid.count(), tokens.options().dtype(at::kLong));
  const auto order =
      into_blocks(numbers.view({1, 1, grid.frames, grid.rows, grid.cols}), block_).flatten();
  const auto dtype = dit_->compute_dtype() == at::kDouble ? at::kDouble : at::kFloat;
  const auto rotations =
      nn::rope_rotations(grid, dit_->config().head_dim(), dtype, tokens.device(), past_.latents);
  past_.latents += grid.frames;
  past_.caches.resize(settings_.layers.size());
  const BlockSize patches{block_.frames, 2 * block_.rows, 2 * block_.cols};
  const auto velocity =
      dit_->forward_folded(into_blocks(latent, patches),
                           {tokens.index_select(1, order), rotations.index_select(0, order)});
  return out_of_blocks(velocity, patches, {latent.size(2), latent.size(3), latent.size(4)});
}

BlockLists Transformer::choose(std::int64_t local_range, const at::Tensor& queries,
                               at::TensorList keys) {
  NearBlocks& near = near_[local_range];
  if (!near.mask.defined()) {
    near = near_blocks(blocks_.rows, blocks_.cols, local_range, queries.device());
  }
  std::int64_t key_groups = 0;
  for (const at::Tensor& part : keys) key_groups += part.size(0) / blocks_.per_frame();
  const auto groups = blocks_.frames * key_groups;
  const SelectionRules rules{settings_.topk(blocks_.rows, blocks_.cols), settings_.whole_chunk,
                             settings_.never_empty};
  if (!takes_all(near, groups, rules)) {
    const auto chosen = select_blocks(block_means(queries), block_means(keys), near, rules);
    return block_lists(chosen, chosen.size(0) * groups * near.pairs);
  }
  BlockLists& all = all_near_[{local_range, key_groups}];
  if (!all.blocks.defined()) {
    all = block_lists(near.mask.repeat({1, blocks_.frames, key_groups}), groups * near.pairs);
  }
  return all;
}

at::Tensor Transformer::attend(std::int64_t layer, const at::Tensor& q, const at::Tensor& k,
                               const at::Tensor& v) {
  const auto in_blocks = [&](const at::Tensor& x) {
    return x.view({blocks_.count(), block_.count(), x.size(2), x.size(3)});
  };
  KeyCache& cache = past_.caches[static_cast<std::size_t>(layer)];
  std::vector<at::Tensor> keys, values;
  if (cache.keys.defined()) {
    keys.push_back(cache.keys.to(k.options(), /*non_blocking=*/true));
    values.push_back(cache.values.to(v.options(), /*non_blocking=*/true));
    if (!cache_options_.has_device()) cache = {};
  }
  keys.push_back(in_blocks(k));
  values.push_back(in_blocks(v));

  const LayerReach& reach = settings_.layers[static_cast<std::size_t>(layer)];
  const auto queries = in_blocks(q);
  const auto result =
      block_attention(queries, keys, values, choose(reach.local_range, queries, keys));

  const auto present = keys.size() == 1 ? blocks_.count() : keys.front().size(0) + blocks_.count();
  const auto kept = std::min(present, reach.cached_groups * blocks_.per_frame());
  // Whoever reads what is copied from a GPU does it there, in the order of its work.
  // A cache on the host is overwritten in place: new pinned blocks would pile up while the host
  // runs ahead of the GPU.
  const auto store = [&](at::Tensor& cached, at::TensorList parts) {
    const at::Tensor blocks = newest(parts, kept);
    if (cached.defined() && cached.sizes() == blocks.sizes()) {
      cached.copy_(blocks, /*non_blocking=*/true);
    } else {
      cached = blocks.to(cache_options_, /*non_blocking=*/true);
    }
  };
  if (kept > 0) {
    store(cache.keys, keys);
    store(cache.values, values);
  }
  return result.view(q.sizes());
}

}  // namespace oasis::flashvsr
