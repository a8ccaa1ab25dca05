#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::flashvsr {

/// For each head and query block a list of key blocks, as a CSR matrix stores them: that of row
/// `head * query_blocks + query_block` is `blocks[offsets[row]]` up to, not including,
/// `blocks[offsets[row + 1]]`. Both int32, on the device of the tensors they belong to.
struct BlockLists {
  at::Tensor offsets;  ///< [heads * query_blocks + 1], or [query_blocks + 1] for all heads alike
  at::Tensor blocks;   ///< what lies behind the last list has no meaning
};

/// `chosen` `[heads, query blocks, key blocks]` of bool, or with one head for all; at most `most`
/// of its values are true, so that a GPU need not be asked how many.
BlockLists block_lists(const at::Tensor& chosen, std::int64_t most);

/// Attention between blocks of tokens: q `[query blocks, tokens, heads, D]` -> as q; k and v are
/// parts `[blocks, tokens, heads, D]`, at most 8, whose blocks are numbered through. The queries of
/// a block see all keys of the blocks in its list and no others; the result is 0 where a list is
/// empty. Not differentiable.
///
/// On GPUs one kernel does it, for blocks and dtypes that `nn::try_block_attention` takes; otherwise
/// never more than one query block's keys are gathered at a time per thread.
at::Tensor block_attention(const at::Tensor& q, at::TensorList k, at::TensorList v,
                           const BlockLists& lists);

}  // namespace oasis::flashvsr
