#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>

#include "nn/attention/dense_attention.h"
#include "nn/attention/narrow_attention.h"
#include "nn/conv/onednn.h"
#include "nn/layers.h"

namespace oasis::nn {
namespace {

TEST(CpuInference, NarrowHeadsAgreeWithFloat64) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(1);
  for (const auto& [keys, channels, gain] :
       {std::tuple{1, 32, 1}, {96, 64, 1}, {250, 12, 1}, {401, 32, 2}, {300, 32, 40}}) {
    const at::Tensor q = (gain * at::randn({2, 101, 5, channels})).narrow(2, 1, 3);
    const at::Tensor k = at::randn({2, 3, keys, channels}).transpose(1, 2), v = at::randn_like(k);
    const at::Tensor expected =
        dense_attention(q.to(at::kDouble), k.to(at::kDouble), v.to(at::kDouble));
    const at::Tensor narrow = try_narrow_attention(q, k, v);
    // On a CPU without oneDNN's small matmuls, or with huge scores, the narrow kernel must decline.
    ASSERT_EQ(narrow.defined(), onednn::multiplies(at::kFloat) && gain < 40) << keys;
    const at::Tensor chosen = dense_attention(q, k, v);
    EXPECT_LT((chosen - expected).abs().max().item<double>(), 5e-6 * gain) << keys;
    EXPECT_TRUE(!narrow.defined() || chosen.equal(narrow)) << "it must choose the narrow kernel";
    k[0][0][1][0] = NAN;
    if (keys > 1) {
      EXPECT_EQ(dense_attention(q, k, v).isnan().sum().item<int>(), 101 * channels);
    }
  }
}

// The narrow kernel does not subtract the largest score, so it must know when that is safe.
TEST(CpuInference, NarrowHeadsSurviveScoresOfAnySize) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(1);
  for (const double score : {-500.0, -90.0, -53.0, 53.0, 90.0, 500.0}) {
    for (const std::int64_t query : {0, 199}) {
      const at::Tensor q = at::randn({1, 200, 2, 16}), v = at::randn({1, 197, 2, 16});
      const at::Tensor k = 1 + 0.005 * at::randn_like(v);
      q[0][query][1].fill_(score / 4);
      const at::Tensor expected =
          dense_attention(q.to(at::kDouble), k.to(at::kDouble), v.to(at::kDouble));
      EXPECT_LT((dense_attention(q, k, v) - expected).abs().max().item<double>(), 2e-5) << score;
      EXPECT_EQ(try_narrow_attention(q, k, v).defined(),
                onednn::multiplies(at::kFloat) && std::abs(score) < 55)
          << score;
    }
  }
}

TEST(CpuInference, GeluAgreesWithFloat64) {
  const at::NoGradGuard no_grad;
  const at::Tensor x = at::cat({at::linspace(-12, 12, 1001), at::tensor({-1e6F, 1e20F, NAN})});
  EXPECT_TRUE(at::allclose(gelu_tanh(x.clone()).to(at::kDouble),
                           at::gelu(x.to(at::kDouble), "tanh"), 1e-6, 1e-7, /*equal_nan=*/true));
}

}  // namespace

}  // namespace oasis::nn
