#pragma once

#include <ATen/core/Tensor.h>

#include <functional>

/// Linear layers for CPU inference. LibTorch's `linear` packs the weight again for every
/// call; here it is packed once, into panels of output channels that oneDNN's kernels read
/// directly.
namespace oasis::nn {

/// Whether this CPU multiplies faster with `weight` `[out, in]` after `pack_linear_weight`.
bool can_pack_linear(const at::Tensor& weight);

/// Reorders `weight` in place to `[out / 32, in, 32]`. In bf16, input channels are paired.
at::Tensor pack_linear_weight(const at::Tensor& weight);

/// Computes x Wᵀ + b for x `[..., in]`, in the dtype of the weight and without gradients. A row's
/// result depends neither on the other rows nor on the number of threads.
at::Tensor packed_linear(const at::Tensor& x, const at::Tensor& packed, const at::Tensor& bias);

/// Whether x `[B, N, channels]` is one clip with enough tokens to give each thread several blocks.
bool fills_token_blocks(const at::Tensor& x);

/// Calls `work(first, count)` without gradients for blocks of the tokens of x `[B, N, channels]`,
/// one thread per block, so that a chain of per-token operators keeps its results in the cache.
void for_token_blocks(const at::Tensor& x,
                      const std::function<void(std::int64_t first, std::int64_t count)>& work);

}  // namespace oasis::nn
