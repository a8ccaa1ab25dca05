#include "nn/cpu_gelu.h"

#include <ATen/Parallel.h>

#include "core/cpu_clones.h"
#include "nn/fast_exp.h"

namespace oasis::nn {
namespace {

/// x (1 + tanh u) / 2 = x / (1 + e^-2u), which is several times faster than LibTorch's tanh.
OASIS_CLONES void gelu_in_place(float* x, std::int64_t count) {
  constexpr float factor = -1.5957691216F, cubic = 0.044715F;  // the first is -2 sqrt(2 / pi)
  constexpr float limit = 40;  // keeps denormal numbers out of the next layer
  for (std::int64_t i = 0; i < count; ++i) {
    x[i] /= 1 + fast_exp(factor * x[i] * (1 + cubic * x[i] * x[i]), limit);
  }
}

}  // namespace

void cpu_gelu(float* values, std::int64_t count) {
  at::parallel_for(0, count, /*grain_size=*/1 << 15,
                   [values](std::int64_t begin, std::int64_t end) {
                     gelu_in_place(values + begin, end - begin);
                   });
}

}  // namespace oasis::nn
