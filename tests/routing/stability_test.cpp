#include "routing/stability.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <algorithm>
#include <map>
#include <string>

#include "oasis/core/error.h"

namespace oasis::routing {
namespace {

/// Two heads; in every fourth video the second one prefers a window.
at::Tensor video(std::int64_t i) {
  const at::Tensor scores = torch::tensor({1.0, 2.0}, at::kDouble).repeat({1, 2, 3, 1});
  if (i % 4 == 0) scores.select(1, 1).select(-1, 0).fill_(9);
  return scores;
}

at::Tensor steady(std::int64_t) { return video(1); }

Router no_global() { return {Score::reverse, rho_policy(0)}; }

/// Random halves of some videos.
std::vector<std::vector<std::int64_t>> halves(std::int64_t videos, std::uint64_t count) {
  std::vector<std::vector<std::int64_t>> subsets;
  for (std::uint64_t i = 0; i < count; ++i) {
    auto order = random_order(videos, i);
    order.resize(order.size() / 2);
    std::sort(order.begin(), order.end());
    subsets.push_back(order);
  }
  return subsets;
}

TEST(RandomOrder, HoldsEveryNumberOnceAndDependsOnTheSeed) {
  auto order = random_order(20, 3);
  EXPECT_EQ(order, random_order(20, 3));
  EXPECT_NE(order, random_order(20, 4));
  std::sort(order.begin(), order.end());
  for (std::int64_t i = 0; i < 20; ++i) EXPECT_EQ(order[static_cast<std::size_t>(i)], i);
  EXPECT_TRUE(random_order(0, 1).empty());
}

TEST(Stability, TakesFiftyVideosOrHalf) {
  EXPECT_EQ(subset_size(2055), 50);
  EXPECT_EQ(subset_size(100), 50);
  EXPECT_EQ(subset_size(99), 49);
  EXPECT_EQ(subset_size(19), 9);
}

TEST(Stability, IsPerfectWhereAllVideosAgree) {
  const auto all = no_global().assign(steady(0));
  const auto result = measure_stability(halves(10, 4), &steady, no_global(), all);
  EXPECT_EQ(result.subset, 5);
  EXPECT_EQ(result.mean_agreement, 1);
  EXPECT_EQ(result.jaccard, 1);
  EXPECT_TRUE(at::equal(result.head_agreement, at::ones({1, 2}, at::kDouble)));
}

TEST(Stability, TellsHowManyVideosTheSubsetsShare) {
  const auto all = no_global().assign(steady(0));
  const auto overlap = [&](const std::vector<std::vector<std::int64_t>>& subsets) {
    return measure_stability(subsets, &steady, no_global(), all).video_overlap;
  };
  EXPECT_EQ(overlap({{0, 1}, {2, 3}}), 0);
  EXPECT_DOUBLE_EQ(overlap({{0, 1}, {1, 3}}), 1.0 / 3);
  EXPECT_DOUBLE_EQ(overlap({{0, 1}, {0, 1}, {2, 3}}), 1.0 / 3);
}

TEST(Stability, CountsWhatDiffers) {
  const auto all = no_global().assign(steady(0));
  const auto result = measure_stability(halves(8, 12), &video, no_global(), all);
  // The first head is always intra, the second changes: pairs agree on both heads or on one.
  std::int64_t as_all = 0;
  for (const auto& map : result.maps) as_all += map == all ? 1 : 0;
  ASSERT_GT(as_all, 0);
  ASSERT_LT(as_all, 12);
  const double unlike = static_cast<double>(as_all * (12 - as_all)) / (12 * 11 / 2.0);
  EXPECT_NEAR(result.mean_agreement, 1 - unlike / 2, 1e-12);
  EXPECT_EQ(result.least_agreement, 0.5);
  const std::map<std::string, double> overlap(result.jaccard_by_pattern.begin(),
                                              result.jaccard_by_pattern.end());
  EXPECT_EQ(overlap.at("global"), 1);  // no subset has any
  EXPECT_NEAR(overlap.at("intra"), 1 - unlike / 2, 1e-12);
  EXPECT_NEAR(overlap.at("window"), 1 - unlike, 1e-12);
  EXPECT_DOUBLE_EQ(result.head_agreement[0][0].item<double>(), 1);
  EXPECT_NEAR(result.head_agreement[0][1].item<double>(), static_cast<double>(as_all) / 12, 1e-12);
}

TEST(Stability, AsksForEveryVideoOnceInOrder) {
  std::vector<std::int64_t> asked;
  const auto all = no_global().assign(steady(0));
  measure_stability(
      {{2, 5}, {0, 5}, {0, 2}},
      [&](std::int64_t i) {
        asked.push_back(i);
        return steady(i);
      },
      no_global(), all);
  EXPECT_EQ(asked, (std::vector<std::int64_t>{0, 2, 5}));
  EXPECT_THROW(measure_stability({{0}, {}}, &steady, no_global(), all), Error);
  EXPECT_THROW(measure_stability({{0}}, &steady, no_global(), all), Error);
}

}  // namespace
}  // namespace oasis::routing
