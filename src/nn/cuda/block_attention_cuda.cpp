#include "nn/cuda/block_attention_cuda.h"

#include <ATen/ops/empty_like.h>
#include <c10/core/DeviceGuard.h>

#include <vector>

#include "kernels/block_attention.h"
#include "nn/cuda/kernel_call.h"
#include "oasis/core/error.h"

namespace oasis::nn::block_cuda {
namespace {

bool blocks_like(const at::Tensor& x, const at::Tensor& q) {
  return x.dim() == 4 && x.sizes().slice(1) == q.sizes().slice(1) && x.device() == q.device() &&
         x.scalar_type() == q.scalar_type();
}

void check(const at::Tensor& q, at::TensorList k, at::TensorList v, const at::Tensor& offsets,
           const at::Tensor& blocks) {
  bool fits = supports(q) && k.size() == v.size() && k.size() <= kernels::kMaxKeyParts;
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
at::Tensor rows(const at::Tensor& x) {
  const auto tokens = x.flatten(0, 1);
  const bool aligned = tokens.stride(2) == 1 && tokens.stride(0) % 8 == 0 &&
                       tokens.stride(1) % 8 == 0 &&
                       reinterpret_cast<std::uintptr_t>(tokens.const_data_ptr()) % 16 == 0;
  return aligned ? tokens : tokens.clone(at::MemoryFormat::Contiguous);
}

kernels::TokenView view(const at::Tensor& x) {
  return {x.const_data_ptr(), 0, x.stride(0), x.stride(1)};
}

}  // namespace

bool supports(const at::Tensor& q) {
  return on_kernel_card(q) && gpu_limits(q).tensor_cores &&
         (q.scalar_type() == at::kHalf || q.scalar_type() == at::kBFloat16) && q.dim() == 4 &&
         q.size(1) == kernels::kBlockTokens && q.size(3) == kernels::kBlockHeadDim;
}

at::Tensor forward(const at::Tensor& q, at::TensorList k, at::TensorList v,
                   const at::Tensor& offsets, const at::Tensor& blocks) {
  check(q, k, v, offsets, blocks);
  const c10::DeviceGuard device(q.device());
  const auto queries = rows(q);
  const auto row_offsets = offsets.contiguous(), key_blocks = blocks.contiguous();
  auto out = at::empty_like(q, at::MemoryFormat::Contiguous);
  kernels::BlockAttention call;
  call.element = kernel_element(q.scalar_type());
  call.heads = static_cast<int>(q.size(2));
  call.query_blocks = static_cast<int>(q.size(0));
  call.q = view(queries);
  call.o = {out.mutable_data_ptr(), 0, out.stride(1), out.stride(2)};
  std::vector<at::Tensor> kept;  // copies live until the kernel is queued
  for (std::size_t i = 0; i < k.size(); ++i) {
    kept.push_back(rows(k[i]));
    kept.push_back(rows(v[i]));
    call.parts[i] = {view(kept[2 * i]), view(kept[2 * i + 1]), static_cast<int>(k[i].size(0))};
  }
  call.row_offsets = row_offsets.const_data_ptr<int>();
  call.key_blocks = key_blocks.const_data_ptr<int>();
  call.shared_lists = offsets.numel() - 1 == q.size(0);
  call.shared_bytes = gpu_limits(q).shared_bytes;
  kernels::block_attention(call, kernel_stream(q));
  return out;
}

}  // namespace oasis::nn::block_cuda
