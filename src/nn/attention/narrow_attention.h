#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::nn {

/// `dense_attention` without autograd, for float32 heads of at most 64 channels on a CPU. LibTorch
/// spends much of its time packing such narrow matrices, which oneDNN's small matmuls avoid. The
/// result does not depend on the number of threads. Returns an undefined tensor for other inputs,
/// for more keys than fit in the cache, for very large scores, and on CPUs without those matmuls.
at::Tensor try_narrow_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v);

}  // namespace oasis::nn
