#include "nn/attention/routed_attention.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <string>

#include "oasis/core/error.h"
#include "reference_attention.h"

namespace oasis::nn {
namespace {

constexpr auto global = "global";
constexpr auto intra = "intra";
constexpr auto window_kind = "window";

struct RoutedCase {
  TokenGrid grid;
  AttentionWindow window;
  std::vector<std::string> kinds;
};

class RoutedAttention : public ::testing::TestWithParam<RoutedCase> {};

TEST_P(RoutedAttention, EqualsTheDenseMaskedSoftmaxWithItsGradients) {
  torch::manual_seed(4);
  const auto& [grid, window, kinds] = GetParam();
  const auto heads = static_cast<std::int64_t>(kinds.size());
  std::vector<at::Tensor> ours, theirs;
  for (int i = 0; i < 3; ++i) {
    ours.push_back(torch::randn({2, grid.count(), heads, 8}, at::kDouble).requires_grad_());
    theirs.push_back(ours.back().detach().clone().requires_grad_());
  }
  const auto a = routed_attention(ours[0], ours[1], ours[2], grid, kinds, window);
  const auto b = reference_attention(theirs[0], theirs[1], theirs[2], grid, kinds, window).out;
  EXPECT_TRUE(torch::allclose(a, b, 1e-10, 1e-12));
  const auto weight = torch::randn_like(a);
  (a * weight).sum().backward();
  (b * weight).sum().backward();
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(torch::allclose(ours[i].grad(), theirs[i].grad(), 1e-9, 1e-11)) << "input " << i;
  }
}

INSTANTIATE_TEST_SUITE_P(
    Grids, RoutedAttention,
    ::testing::Values(RoutedCase{{2, 3, 4}, {}, {global, global}},
                      RoutedCase{{3, 3, 4}, {}, {intra, global, intra, intra}},
                      RoutedCase{{3, 9, 11}, {}, {"window", "window"}},
                      RoutedCase{{4, 8, 17}, {1, 3, 7}, {"window", global, intra}},
                      RoutedCase{{2, 3, 4}, {9, 9, 9}, {"window"}},
                      RoutedCase{{1, 1, 1}, {}, {"window", intra, global}},
                      RoutedCase{{2, 10, 3}, {1, 1, 1}, {"window"}},
                      RoutedCase{{1, 4, 5}, {}, {intra, "window", global, "window"}},
                      RoutedCase{{2, 1, 19}, {5, 3, 9}, {"window", global, "window"}}));

TEST(RoutedAttentionOrder, PermutedHeadsGivePermutedResults) {
  torch::manual_seed(6);
  const TokenGrid grid{3, 4, 5};
  const std::vector<std::string> kinds = {global, window_kind, intra, window_kind, global, intra};
  const std::vector<std::int64_t> order = {3, 0, 5, 1, 4, 2};
  std::vector<std::string> permuted_kinds;
  for (const auto head : order) permuted_kinds.push_back(kinds[static_cast<std::size_t>(head)]);
  const auto index = torch::tensor(order, at::kLong);
  const auto q = torch::randn({2, 60, 6, 8}), k = torch::randn_like(q), v = torch::randn_like(q);
  const auto permuted = [&](const at::Tensor& x) { return x.index_select(2, index); };
  const auto a = permuted(routed_attention(q, k, v, grid, kinds, {}));
  const auto b = routed_attention(permuted(q), permuted(k), permuted(v), grid, permuted_kinds, {});
  EXPECT_TRUE(torch::allclose(a, b, 1e-5, 1e-6));
  EXPECT_FALSE(torch::allclose(a, routed_attention(q, k, v, grid, kinds, {}), 1e-2, 1e-2));
}

TEST(RoutedAttentionOrder, LocalWindowsThatCoverTheirSetsEqualTheOtherKinds) {
  torch::manual_seed(7);
  const TokenGrid grid{3, 4, 5};
  const auto q = torch::randn({1, 60, 1, 8}), k = torch::randn_like(q), v = torch::randn_like(q);
  const auto attend = [&](const std::string& kind, const AttentionWindow& window) {
    return routed_attention(q, k, v, grid, {kind}, window);
  };
  EXPECT_TRUE(torch::allclose(attend(window_kind, {5, 7, 9}), attend(global, {}), 1e-5, 1e-6));
  EXPECT_TRUE(torch::allclose(attend(window_kind, {1, 7, 9}), attend(intra, {}), 1e-5, 1e-6));
}

TEST(RoutedAttentionInputs, HalfPrecisionStaysClose) {
  torch::manual_seed(5);
  const TokenGrid grid{2, 9, 10};
  const std::vector<std::string> kinds = {global, intra, "window"};
  const auto q = torch::randn({1, 180, 3, 16}), k = torch::randn_like(q), v = torch::randn_like(q);
  const auto exact = routed_attention(q, k, v, grid, kinds, {});
  const auto half = routed_attention(q.to(at::kBFloat16), k.to(at::kBFloat16), v.to(at::kBFloat16),
                                     grid, kinds, {});
  EXPECT_EQ(half.scalar_type(), at::kBFloat16);
  EXPECT_LT((half.to(at::kFloat) - exact).abs().max().item<float>(), 0.05F);
}

TEST(RoutedAttentionInputs, RefusesWhatDoesNotFit) {
  const auto x = torch::zeros({1, 6, 2, 4});
  const TokenGrid grid{1, 2, 3};
  EXPECT_NO_THROW(routed_attention(x, x, x, grid, {global, intra}, {}));
  EXPECT_THROW(routed_attention(x, x, x, grid, {global}, {}), Error);
  EXPECT_THROW(routed_attention(x, x, x, {2, 2, 3}, {global, intra}, {}), Error);
  EXPECT_THROW(routed_attention(x, x, x, grid, {global, "window"}, {3, 4, 5}), Error);
  EXPECT_THROW(routed_attention(x, x.narrow(1, 0, 3), x, grid, {global, intra}, {}), Error);
  EXPECT_THROW(routed_attention(x, x.to(at::kDouble), x, grid, {global, intra}, {}), Error);
}

TEST(RoutedAttentionInputs, EvenWindowsAreRefusedWithTheReason) {
  try {
    check_window({3, 4, 5});
    FAIL() << "an even window was accepted";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::usage);
    EXPECT_NE(std::string(error.what()).find("P + 1"), std::string::npos) << error.what();
  }
  EXPECT_THROW(check_window({-1, 3, 3}), Error);
  EXPECT_NO_THROW(check_window({7, 1, 11}));
}

TEST(RoutedAttentionOrder, HeadsMayHaveDifferentWindows) {
  torch::manual_seed(8);
  const TokenGrid grid{3, 6, 7};
  const auto q = torch::randn({1, grid.count(), 3, 8}, at::kDouble);
  const auto k = torch::randn_like(q), v = torch::randn_like(q);
  const auto out =
      routed_attention(q, k, v, grid, {"window:1x3x5", "window", "window:3x1x1"}, {3, 3, 3});
  const std::vector<AttentionWindow> windows = {{1, 3, 5}, {3, 3, 3}, {3, 1, 1}};
  for (std::int64_t head = 0; head < 3; ++head) {
    const auto expected = reference_attention(q, k, v, grid, {"window", "window", "window"},
                                              windows[static_cast<std::size_t>(head)]);
    EXPECT_TRUE(torch::allclose(out.select(2, head), expected.out.select(2, head), 1e-10, 1e-12));
  }
}

}  // namespace
}  // namespace oasis::nn
