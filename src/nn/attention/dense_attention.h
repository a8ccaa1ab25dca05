#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// softmax(q kᵀ / sqrt(D)) v of q `[B, N, heads, D]` with k and v `[B, M, heads, D]`, each with any
/// strides; result `[B, N, heads, D]`. Memory grows with the number of tokens, never with its
/// square. In bfloat16 on a CPU with AMX or AVX512-BF16 (D a multiple of 16; sums and softmax in
/// float), with gradients off (`at::NoGradGuard`) and outside of `recompute`, by kernels whose
/// results do not depend on the number of threads; likewise by `blocked_attention`; by
/// `wide_attention` where a GPU needs it; by `at::scaled_dot_product_attention` in all other cases.
at::Tensor dense_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v);

namespace dense_cpu {

/// The kernels for bfloat16: both products by vectors (AVX512-BF16), or by tiles (AMX).
enum class Kernel { vectors, tiles };

/// Whether this machine can run it.
bool supports(Kernel kernel);

/// `dense_attention` in bfloat16, with a multiple of 16 channels, without a record for autograd.
/// Memory: the keys and values of as many heads as keep all threads busy, and some blocks per
/// thread.
at::Tensor forward(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v, Kernel kernel);

}  // namespace dense_cpu
}  // namespace oasis::nn
