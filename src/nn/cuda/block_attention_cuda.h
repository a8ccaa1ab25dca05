#pragma once

#include <ATen/core/Tensor.h>

/// Attention between blocks of tokens by the CUDA kernel (kernels/block_attention.h). Built only
/// with CUDA.
namespace oasis::nn::block_cuda {

/// Whether the kernel takes blocks like q, `[blocks, tokens, heads, D]`: on a CUDA device, float16
/// or bfloat16, 128 tokens, D = 128.
bool supports(const at::Tensor& q);

/// q `[query blocks, 128, heads, 128]` -> as q; every tensor of k and v `[blocks, 128, heads,
/// 128]`. Key blocks are numbered through all tensors of k, at most 8, as if these were
/// concatenated: cached keys and a chunk's own need no copy. Slices of heads or of a packed q-k-v
/// are taken as they are.
///
/// The queries of a block see all keys of the blocks in its list and no others; the result is 0
/// where a list is empty. Lists are stored as in a CSR matrix, both tensors int32 on q's device:
/// that of row `head * query blocks + query block` is `blocks[offsets[row]]` up to, not including,
/// `blocks[offsets[row + 1]]`. With `[query blocks + 1]` offsets all heads share their lists.
/// Not differentiable.
at::Tensor forward(const at::Tensor& q, at::TensorList k, at::TensorList v,
                   const at::Tensor& offsets, const at::Tensor& blocks);

}  // namespace oasis::nn::block_cuda
