#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "nn/attention/mask/block_finder.h"

// Attention on the CPU pair by pair, for blocks whose mask is mostly empty.
namespace oasis::nn {

/// Whether `attend_sparse_block` supports this dtype and head dim, and is faster on this block than
/// a dense kernel.
bool is_sparse_block(const MaskBlock& block, at::ScalarType dtype, std::int64_t head_dim);

/// Returns the attention output `[B, Q, heads, D]` for the block's queries. q, k and v are
/// `[B, N, heads, D]`, contiguous and float32. The result does not depend on the number of threads.
at::Tensor attend_sparse_block(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                               const MaskBlock& block);

}  // namespace oasis::nn
