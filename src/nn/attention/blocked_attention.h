#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// Whether `blocked_attention` supports these inputs, and is faster than LibTorch on this CPU.
bool prefers_blocked_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v);

/// `dense_attention` on a CPU by oneDNN's small float32 matmuls, over blocks of queries and keys as
/// in FlashAttention (Dao et al., arXiv 2205.14135). The inputs are not empty, and have adjacent
/// channels and one dtype, float32 or bfloat16. Neither the result nor the gradients depend on the
/// number of threads. A second derivative throws `oasis::Error`.
at::Tensor blocked_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v);

}  // namespace oasis::nn
