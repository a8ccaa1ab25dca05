#pragma once

#include <ATen/core/Tensor.h>

#include <memory>

#include "nn/attention/mask/block_mask.h"

namespace oasis::nn {

/// Attention under any mask, one block at a time with LibTorch's operators, or pair by pair where
/// a block on the CPU is sparse. q, k, v and the result are `[B, N, heads, D]` on the mask's
/// device. Differentiable once: only q, k and v are saved, and the backward pass recomputes each
/// block. A second derivative throws `oasis::Error`.
at::Tensor masked_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const std::shared_ptr<const BlockMask>& mask);

}  // namespace oasis::nn
