#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// `dense_attention` without autograd, for float32 heads of at most 64 channels on a CPU. LibTorch
/// spends much of its time on packing such narrow matrices; oneDNN's small matmuls need none. The
/// result does not depend on the number of threads. Undefined for other tensors, for keys that
/// would not stay in the cache, and on CPUs without those matmuls.
at::Tensor try_narrow_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v);

}  // namespace oasis::nn
