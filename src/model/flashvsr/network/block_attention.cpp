#include "model/flashvsr/network/block_attention.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <c10/core/InferenceMode.h>

#include <vector>

#include "nn/attention/dense_attention.h"
#include "nn/custom_kernels.h"

namespace oasis::flashvsr {
namespace {

/// Parts `[blocks, tokens, heads, D]` -> `[heads, blocks, tokens, D]`: what is gathered lies
/// together.
at::Tensor by_head(at::TensorList parts) {
  std::vector<at::Tensor> heads;
  for (const at::Tensor& part : parts) heads.push_back(part.permute({2, 0, 1, 3}));
  return at::cat(heads, 1).contiguous();
}

}  // namespace

BlockLists block_lists(const at::Tensor& chosen, std::int64_t most) {
  const auto ends = chosen.sum(-1).flatten().cumsum(0);
  const auto places = chosen.flatten().nonzero_static(most).squeeze(1);
  return {at::constant_pad_nd(ends, {1, 0}).to(at::kInt),
          places.remainder(chosen.size(2)).to(at::kInt)};
}

at::Tensor block_attention(const at::Tensor& q, at::TensorList k, at::TensorList v,
                           const BlockLists& lists) {
  if (auto fused = nn::try_block_attention(q, k, v, lists.offsets, lists.blocks)) return *fused;
  const auto query_blocks = q.size(0), tokens = q.size(1), heads = q.size(2);
  const auto keys = by_head(k), values = by_head(v);
  auto result = at::zeros_like(q, at::MemoryFormat::Contiguous);
  const auto offsets = lists.offsets.cpu();
  const auto* offset = offsets.const_data_ptr<int>();
  const auto lists_given = offsets.numel() - 1;
  // A GPU takes heads with the same lists together, which saves launches.
  const std::int64_t together = !q.is_cpu() && lists_given == query_blocks ? heads : 1;
  const auto attend = [&](std::int64_t first, std::int64_t end) {
    const c10::InferenceMode no_gradients;  // the threads of a pool have modes of their own
    for (auto row = first; row < end; ++row) {
      const auto first_key = offset[row % lists_given];
      const auto count = offset[row % lists_given + 1] - first_key;
      if (count == 0) continue;
      const auto head = row / query_blocks, block = row % query_blocks;
      const auto list = lists.blocks.narrow(0, first_key, count);
      const auto gathered = [&](const at::Tensor& x) {
        const auto blocks = x.narrow(0, head, together).index_select(1, list);
        return blocks.view({1, together, count * tokens, -1}).transpose(1, 2);
      };
      const auto own = [&](const at::Tensor& x) {
        return x[block].narrow(1, head, together).unsqueeze(0);
      };
      own(result).copy_(nn::dense_attention(own(q), gathered(keys), gathered(values)));
    }
  };
  if (q.is_cpu()) {
    at::parallel_for(0, heads * query_blocks, 1, attend);
  } else {
    attend(0, heads / together * query_blocks);
  }
  return result;
}

}  // namespace oasis::flashvsr
