#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <vector>

#include "kernels/block_attention.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/self_check/references.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

bool block_kernel_takes(const at::Tensor& q) {
  return on_kernel_card(q) && gpu_limits(q).tensor_cores &&
         (q.scalar_type() == at::kHalf || q.scalar_type() == at::kBFloat16) && q.dim() == 4 &&
         q.size(1) == kernels::kBlockTokens && q.size(3) == kernels::kBlockHeadDim;
}

bool blocks_like(const at::Tensor& x, const at::Tensor& q) {
  return x.dim() == 4 && x.sizes().slice(1) == q.sizes().slice(1) && x.device() == q.device() &&
         x.scalar_type() == q.scalar_type();
}

void require_block_operands(const at::Tensor& q, at::TensorList k, at::TensorList v,
                            const at::Tensor& offsets, const at::Tensor& blocks) {
  bool fits = k.size() == v.size() && k.size() <= kernels::kMaxKeyParts;
  for (std::size_t i = 0; fits && i < k.size(); ++i) {
    fits = blocks_like(k[i], q) && blocks_like(v[i], q) && k[i].size(0) == v[i].size(0);
  }
  if (!fits) {
    throw Error(
        "block attention: q, k and v must be CUDA tensors of one device and 16-bit dtype, "
        "[blocks, 128, heads, 128], k and v in at most 8 parts");
  }
  const auto lists = offsets.numel() - 1;
  if (offsets.scalar_type() != at::kInt || blocks.scalar_type() != at::kInt ||
      offsets.device() != q.device() || blocks.device() != q.device() ||
      (lists != q.size(0) && lists != q.size(0) * q.size(2))) {
    throw Error("block attention: lists must be int32 on q's device, one for each query block");
  }
}

/// `[tokens, heads, 128]`, rows where the kernel can load them; `x` itself wherever possible.
at::Tensor block_rows(const at::Tensor& x) {
  const auto tokens = x.flatten(0, 1);
  const bool aligned = tokens.stride(2) == 1 && tokens.stride(0) % 8 == 0 &&
                       tokens.stride(1) % 8 == 0 &&
                       reinterpret_cast<std::uintptr_t>(tokens.const_data_ptr()) % 16 == 0;
  return aligned ? tokens : tokens.clone(at::MemoryFormat::Contiguous);
}

kernels::TokenView block_view(const at::Tensor& x) {
  return {x.const_data_ptr(), 0, x.stride(0), x.stride(1)};
}

}  // namespace

std::optional<at::Tensor> try_block_attention(const at::Tensor& q, at::TensorList k,
                                              at::TensorList v, const at::Tensor& offsets,
                                              const at::Tensor& blocks) {
  if (!block_kernel_takes(q) || !kernel_enabled(CudaKernel::block_attention, q.device())) {
    return std::nullopt;
  }
  require_block_operands(q, k, v, offsets, blocks);
  const c10::DeviceGuard device(q.device());
  const auto queries = block_rows(q);
  const auto row_offsets = offsets.contiguous(), key_blocks = blocks.contiguous();
  auto out = at::empty_like(q, at::MemoryFormat::Contiguous);
  kernels::BlockAttention call;
  call.element = kernel_element(q.scalar_type());
  call.heads = static_cast<int>(q.size(2));
  call.query_blocks = static_cast<int>(q.size(0));
  call.q = block_view(queries);
  call.o = {out.mutable_data_ptr(), 0, out.stride(1), out.stride(2)};
  std::vector<at::Tensor> kept;  // copies live until the kernel is queued
  for (std::size_t i = 0; i < k.size(); ++i) {
    kept.push_back(block_rows(k[i]));
    kept.push_back(block_rows(v[i]));
    call.parts[i] = {block_view(kept[2 * i]), block_view(kept[2 * i + 1]),
                     static_cast<int>(k[i].size(0))};
  }
  call.row_offsets = row_offsets.const_data_ptr<int>();
  call.key_blocks = key_blocks.const_data_ptr<int>();
  call.shared_lists = offsets.numel() - 1 == q.size(0);
  call.shared_bytes = gpu_limits(q).shared_bytes;
  kernels::block_attention(call, kernel_stream(q));
  return out;
}

void self_check::check_block_attention(Trial& trial) {
  if (!trial.is_16_bit()) return;
  constexpr std::int64_t tokens = 128, heads = 2, head_dim = 128;
  const Operand q = trial.random({2, tokens, heads, head_dim});
  const Operand k = trial.random({3, tokens, heads, head_dim});
  const Operand v = trial.random({3, tokens, heads, head_dim});
  // The block mask is [heads, query blocks, key blocks]. One query block has no key blocks.
  const at::Tensor chosen =
      at::tensor({1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 1}).to(at::kBool).view({heads, 2, 3});
  const at::Tensor offsets = at::constant_pad_nd(chosen.sum(-1).flatten().cumsum(0), {1, 0});
  const at::Tensor blocks = chosen.nonzero().select(1, 2);
  const auto in_two_parts = [](const Operand& x) { return x.on_device.split_with_sizes({1, 2}); };
  const auto found =
      try_block_attention(q.on_device, in_two_parts(k), in_two_parts(v),
                          trial.upload(offsets.to(at::kInt)), trial.upload(blocks.to(at::kInt)));
  const auto as_sequence = [](const Operand& x) { return x.exact.flatten(0, 1).unsqueeze(0); };
  const ReferenceAttention reference(
      as_sequence(q), as_sequence(k), as_sequence(v),
      chosen.repeat_interleave(tokens, 1).repeat_interleave(tokens, 2));
  trial.expect("output", found, reference.output().reshape(q.exact.sizes()));
}

}  // namespace oasis::nn
