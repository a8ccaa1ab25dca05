#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>

#include "oasis/core/error.h"
#include "routing/head_scores.h"

namespace oasis::routing {
namespace {

at::Tensor random(at::IntArrayRef shape, std::uint64_t seed) {
  auto generator = at::detail::createCPUGenerator(seed);
  return at::randn(shape, generator, at::kDouble);
}

/// Whether each query sees each key under a pattern: `[N, N]`.
at::Tensor sees(const TokenGrid& grid, const nn::AttentionWindow& window, bool intra) {
  auto mask = at::zeros({grid.count(), grid.count()}, at::kBool);
  auto cell = mask.accessor<bool, 2>();
  const auto near = [](std::int64_t a, std::int64_t b, std::int64_t extent) {
    return std::abs(a - b) <= extent / 2;
  };
  for (std::int64_t q = 0; q < grid.count(); ++q) {
    for (std::int64_t k = 0; k < grid.count(); ++k) {
      const auto tq = q / grid.per_frame(), tk = k / grid.per_frame();
      cell[q][k] =
          intra ? tq == tk
                : near(tq, tk, window.frames) &&
                      near(q / grid.cols % grid.rows, k / grid.cols % grid.rows, window.rows) &&
                      near(q % grid.cols, k % grid.cols, window.cols);
    }
  }
  return mask;
}

/// The definitions with whole maps: `[B, heads, scores, patterns]`, summed over queries.
at::Tensor direct_sums(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                       const ScoreOptions& options) {
  const auto scale = 1 / std::sqrt(static_cast<double>(q.size(3)));
  const auto p = at::softmax(at::matmul(q.transpose(1, 2), k.permute({0, 2, 3, 1})) * scale, -1);
  std::vector<at::Tensor> by_pattern;
  for (const bool intra : {true, false}) {
    const auto inside = sees(grid, options.window, intra).to(at::kDouble);
    const auto m = (p * inside).sum(-1);
    const auto off = (p * (p.log() - std::log(options.eps)) * (1 - inside)).sum(-1);
    by_pattern.push_back(at::stack({m * m.log() + off, -m.log(), 1 - m}, -1).sum(2));
  }
  return at::stack(by_pattern, -1);
}

TEST(ScoreSums, AgreeWithTheDefinitions) {
  const TokenGrid grid{3, 6, 7};
  const ScoreOptions options{{3, 3, 5}, 1e-6};
  const auto q = random({2, grid.count(), 3, 8}, 1), k = random({2, grid.count(), 3, 8}, 2);
  const auto expected = direct_sums(q, k, grid, options);
  EXPECT_LT((score_sums(q, k, grid, options) - expected).abs().max().item<double>(), 1e-9);
}

TEST(ScoreSums, DependOnNeitherThreadsNorBatch) {
  const TokenGrid grid{3, 20, 24};  // several blocks of queries
  const auto q = random({2, grid.count(), 2, 4}, 5).to(at::kFloat);
  const auto k = random({2, grid.count(), 2, 4}, 6).to(at::kFloat);
  const int threads = at::get_num_threads();
  at::set_num_threads(1);
  const auto one = score_sums(q, k, grid, {});
  at::set_num_threads(3);
  const auto three = score_sums(q, k, grid, {});
  const auto second = score_sums(q.narrow(0, 1, 1), k.narrow(0, 1, 1), grid, {});
  at::set_num_threads(threads);
  EXPECT_TRUE(at::equal(one, three));
  EXPECT_TRUE(at::equal(one.narrow(0, 1, 1), second));
}

TEST(ScoreSums, AreExactlyZeroWhereNothingIsLeftOut) {
  const TokenGrid one_frame{1, 6, 7};
  const auto q = random({1, 42, 2, 4}, 7), k = random({1, 42, 2, 4}, 8);
  const auto sums = score_sums(q, k, one_frame, {});
  EXPECT_EQ(sums.select(-1, 0).abs().max().item<double>(), 0.0);
  EXPECT_GT(sums.select(-1, 1).abs().min().item<double>(), 0.0);
}

TEST(ScoreSums, RefuseWhatDoesNotFit) {
  const auto q = random({1, 12, 2, 4}, 9);
  EXPECT_THROW(score_sums(q, q, {1, 3, 5}, {}), Error);
  EXPECT_THROW(score_sums(q, q, {1, 3, 4}, {{3, 4, 5}, 1e-8}), Error);
  EXPECT_THROW(score_sums(q, q, {1, 3, 4}, {{3, 5, 5}, 0}), Error);
}

TEST(ScoreSums, ManyNatsAwayAreNoOverflow) {
  // Two frames of one token; to the first query its own is 2000 nats behind the other, to the
  // second they are alike.
  const auto q = torch::tensor({1.0, 0.0}, at::kDouble).view({1, 2, 1, 1});
  const auto k = torch::tensor({-2000.0, 0.0}, at::kDouble).view({1, 2, 1, 1});
  const auto sums = score_sums(q, k, {2, 1, 1}, {{1, 1, 1}, 1e-8})[0][0];
  for (std::int64_t pattern = 0; pattern < 2; ++pattern) {
    const double alike = -0.5 * std::log(2) + 0.5 * (std::log(0.5) - std::log(1e-8));
    EXPECT_NEAR(sums[0][pattern].item<double>(), -std::log(1e-8) + alike, 1e-9);
    EXPECT_DOUBLE_EQ(sums[1][pattern].item<double>(), 2000 + std::log(2));
    EXPECT_DOUBLE_EQ(sums[2][pattern].item<double>(), 1.5);
  }
}

TEST(QueryAttention, IsARowOfTheWholeAttention) {
  const auto q = random({1, 40, 2, 8}, 5), k = random({1, 40, 2, 8}, 6);
  const auto whole =
      at::matmul(q.transpose(1, 2), k.permute({0, 2, 3, 1})).div(std::sqrt(8.0)).softmax(3);
  EXPECT_TRUE(at::allclose(query_attention(q, k, 7), whole.select(2, 7).to(at::kFloat)));
}

TEST(PooledAttention, SharesOutTheAttentionOfEachCellsMeanQuery) {
  torch::manual_seed(5);
  const auto q = torch::randn({1, 40, 2, 8}), k = torch::randn({1, 40, 2, 8});
  const auto pooled = pooled_attention(q, k, 10);
  EXPECT_TRUE(at::allclose(pooled.sum(3), at::ones({1, 2, 10})));
  const auto whole = at::matmul(q.transpose(1, 2), k.transpose(1, 2).transpose(2, 3))
                         .div(std::sqrt(8.0))
                         .softmax(3);
  const auto expected = whole.view({1, 2, 10, 4, 10, 4}).sum(5).mean(3);
  EXPECT_TRUE(at::allclose(pooled, expected, 1e-5, 1e-6));
}

}  // namespace
}  // namespace oasis::routing
