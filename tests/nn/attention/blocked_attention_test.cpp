#include "nn/attention/blocked_attention.h"

#include <ATen/Parallel.h>
#include <gtest/gtest.h>
#include <torch/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <tuple>
#include <vector>

#include "nn/attention/dense_attention.h"
#include "nn/conv/onednn.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

class BlockedAttention : public testing::Test {
 protected:
  void SetUp() override {
    if (!onednn::multiplies(at::kFloat)) GTEST_SKIP() << "needs a CPU with AVX2";
    torch::manual_seed(1);
  }

  static at::Tensor in_float64(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
    const auto wide = [](const at::Tensor& x) { return x.to(at::kDouble); };
    const at::Tensor scores = at::einsum("bnhd,bmhd->bhnm", {wide(q), wide(k)});
    const at::Tensor weights = (scores / std::sqrt(static_cast<double>(q.size(3)))).softmax(3);
    return at::einsum("bhnm,bmhd->bnhd", {weights, wide(v)});
  }

  /// Returns the result of `attend`, and the gradients of its three inputs for `gradient`.
  template <class Attend>
  static std::vector<at::Tensor> both_passes(const Attend& attend, std::vector<at::Tensor> qkv,
                                             const at::Tensor& gradient) {
    for (at::Tensor& x : qkv) x = x.detach().requires_grad_();
    const at::Tensor out = attend(qkv[0], qkv[1], qkv[2]);
    auto results = torch::autograd::grad({out}, qkv, {gradient.to(out.scalar_type())});
    results.push_back(out.detach());
    return results;
  }
};

TEST_F(BlockedAttention, AgreesWithFloat64) {
  const at::NoGradGuard no_grad;
  for (const auto& [keys, channels, gain] :
       {std::tuple{1, 32, 1}, {96, 64, 1}, {250, 12, 1}, {401, 128, 2}, {300, 32, 40}}) {
    const at::Tensor q = (gain * at::randn({2, 101, 5, channels})).narrow(2, 1, 3);
    const at::Tensor k = at::randn({2, 3, keys, channels}).transpose(1, 2), v = at::randn_like(k);
    const at::Tensor found = blocked_attention(q, k, v);
    EXPECT_LT((found - in_float64(q, k, v)).abs().max().item<double>(), 5e-6 * gain) << keys;
    EXPECT_TRUE(channels > 64 || dense_attention(q, k, v).equal(found)) << "it must be chosen";
    k[0][0][1][0] = NAN;
    EXPECT_EQ(blocked_attention(q, k, v).isnan().sum().item<int>(), 101 * channels);
  }
}

// The kernel subtracts the largest score only where it must, so it must know when that is.
TEST_F(BlockedAttention, SurvivesScoresOfAnySize) {
  for (const double score : {-500.0, -90.0, -53.0, 53.0, 90.0, 500.0}) {
    for (const std::int64_t query : {0, 199}) {
      const at::Tensor q = at::randn({1, 200, 2, 16}), v = at::randn({1, 197, 2, 16});
      const at::Tensor k = 1 + 0.005 * at::randn_like(v);
      q[0][query][1].fill_(score / 4);
      const at::Tensor error = blocked_attention(q, k, v) - in_float64(q, k, v);
      EXPECT_LT(error.abs().max().item<double>(), 2e-5) << score;
    }
  }
}

TEST_F(BlockedAttention, HasTheGradientsOfFloat64OnAnyNumberOfThreads) {
  const int threads = at::get_num_threads();
  for (const auto& [queries, keys, gain, dtype] : {std::tuple{1, 2, 1, at::kFloat},
                                                   {203, 101, 1, at::kFloat},
                                                   {101, 403, 20, at::kFloat},
                                                   {200, 200, 1, at::kBFloat16}}) {
    const at::Tensor q = (gain * at::randn({2, queries, 4, 24})).to(dtype).narrow(2, 1, 3);
    const at::Tensor k = at::randn({2, 3, keys, 24}).to(dtype).transpose(1, 2);
    const std::vector<at::Tensor> qkv{q, k, at::randn_like(k)};
    const at::Tensor gradient = at::randn_like(q);
    const auto expected = both_passes(in_float64, qkv, gradient);
    at::set_num_threads(1);
    const auto found = both_passes(blocked_attention, qkv, gradient);
    at::set_num_threads(3);
    const auto again = both_passes(blocked_attention, qkv, gradient);
    at::set_num_threads(threads);
    for (std::size_t i = 0; i < found.size(); ++i) {
      EXPECT_EQ(found[i].scalar_type(), dtype);
      EXPECT_LT(((found[i] - expected[i]).norm() / expected[i].norm()).item<double>(),
                dtype == at::kFloat ? 2e-6 * gain : 4e-3)
          << queries << " queries, tensor " << i;
      EXPECT_TRUE(found[i].equal(again[i]));
    }
  }
}

TEST_F(BlockedAttention, RefusesASecondDerivative) {
  const at::Tensor x = at::randn({1, 4, 1, 8}).requires_grad_();
  EXPECT_THROW(
      torch::autograd::grad({blocked_attention(x, x, x).sum()}, {x}, {}, {}, /*create_graph=*/true),
      Error);
}

}  // namespace
}  // namespace oasis::nn
