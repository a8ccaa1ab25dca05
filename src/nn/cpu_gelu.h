#pragma once

#include <cstdint>

namespace oasis::nn {

/// Applies the tanh approximation of GELU to `count` values in place, on LibTorch's threads.
void cpu_gelu(float* values, std::int64_t count);

}  // namespace oasis::nn
