#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>

#include "nn/layers.h"

namespace oasis::nn {
namespace {

TEST(CpuInference, GeluAgreesWithFloat64) {
  const at::NoGradGuard no_grad;
  const at::Tensor x = at::cat({at::linspace(-12, 12, 1001), at::tensor({-1e6F, 1e20F, NAN})});
  EXPECT_TRUE(at::allclose(gelu_tanh(x.clone()).to(at::kDouble),
                           at::gelu(x.to(at::kDouble), "tanh"), 1e-6, 1e-7, /*equal_nan=*/true));
}

}  // namespace

}  // namespace oasis::nn
