#include "oasis/model/tile_plan.h"

#include <gtest/gtest.h>

#include <cstddef>

#include "infer/resources.h"
#include "model/tiles.h"

namespace oasis::infer {
namespace {

using model::blend_weights;
using model::plan_axis;
using model::plan_tiles;
using model::Span;
using model::TilePlan;

void expect_covered(const std::vector<Span>& spans, std::int64_t length, std::int64_t step) {
  const auto weights = blend_weights(spans, length);
  std::vector<double> sums(static_cast<size_t>(length), 0.0);
  for (size_t s = 0; s < spans.size(); ++s) {
    ASSERT_EQ(spans[s].first % step, 0);
    ASSERT_GE(spans[s].first, 0);
    ASSERT_LE(spans[s].end(), length);
    for (size_t i = 0; i < weights[s].size(); ++i) {
      ASSERT_GT(weights[s][i], 0);
      sums[static_cast<size_t>(spans[s].first) + i] += weights[s][i];
    }
  }
  for (const double sum : sums) ASSERT_NEAR(sum, 1, 1e-12);
}

TEST(TilePlan, CoversEverySizeWithWeightsThatSumToOne) {
  for (const std::int64_t step : {1, 2, 4, 8}) {
    for (const std::int64_t tile : {16, 24, 40}) {
      for (const std::int64_t overlap : {0, 4, 16}) {
        for (std::int64_t size = 16; size <= 80; ++size) {
          const auto plan = plan_tiles({size, 96 - size}, {tile, tile}, overlap, step, 16);
          EXPECT_GE(plan.padded.width, size);
          EXPECT_LT(plan.padded.width - size, step);
          EXPECT_GE(plan.padded.height, 96 - size);
          EXPECT_EQ(plan.padded.height % step, 0);
          expect_covered(plan.cols, plan.padded.width, step);
          expect_covered(plan.rows, plan.padded.height, step);
        }
      }
    }
  }
}

TEST(TilePlan, NeighboursShareTheOverlap) {
  for (std::int64_t length = 40; length <= 200; length += 4) {
    const auto spans = plan_axis(length, 32, 8, 4);
    EXPECT_EQ(spans.back().end(), length);
    for (size_t s = 1; s < spans.size(); ++s) EXPECT_GE(spans[s - 1].end() - spans[s].first, 8);
  }
}

TEST(TilePlan, WholeFrameByDefault) {
  const auto plan = plan_tiles({50, 17}, {0, 0}, 16, 8, 32);
  EXPECT_EQ(plan.count(), 1);
  EXPECT_EQ(plan.padded, (Size{56, 32}));
}

TEST(TilePlan, ATileOfTheFrameIsTheFrame) {
  // Rounding 18 down to a multiple of 4 would cut the frame in two.
  EXPECT_EQ(plan_tiles({16, 18}, {16, 18}, 16, 4, 16).count(), 1);
  EXPECT_EQ(plan_tiles({16, 18}, {16, 17}, 16, 4, 16).count(), 2);
}

TEST(TilePlan, NeverBelowTheModelsSmallestSize) {
  const auto plan = plan_tiles({100, 100}, {5, 5}, 16, 8, 20);
  for (const Span& span : plan.rows) EXPECT_EQ(span.count, 24);
}

TEST(TileSides, AreTheShortestThatCoverTheSideWithEachCount) {
  for (const std::int64_t step : {1, 4, 32}) {
    const model::ClipRules rules{.size_step = step, .min_size = step, .tile_overlap = step};
    for (const std::int64_t side : {20, 64, 65, 270, 854, 1921}) {
      const auto count = [&](std::int64_t tile) {
        return model::tiles_for(rules, {side, 1}, {tile, 0}, 16).count();
      };
      const auto sides = model::tile_sides(rules, side, 16);
      EXPECT_EQ(count(sides.front()), 1);
      EXPECT_LE(sides.back(), model::kSmallestAutomaticTile);
      for (size_t i = 1; i + 1 < sides.size(); ++i) {
        EXPECT_GT(count(sides[i]), count(sides[i - 1])) << side << " in steps of " << step;
        EXPECT_GT(count(sides[i] - step), count(sides[i])) << side << " in steps of " << step;
      }
    }
  }
}

TEST(TileSides, ShrinkWithoutChangingTheGrid) {
  const model::ClipRules rules{.size_step = 4};
  const TilePlan loose = model::tiles_for(rules, {320, 240}, {320, 180}, 16);
  const TilePlan tight = model::with_least_tiles(rules, loose, 16);
  EXPECT_EQ(tight.rows, (std::vector<Span>{{0, 128}, {112, 128}}));
  EXPECT_EQ(tight.cols, loose.cols);
  EXPECT_EQ(model::with_least_tiles(rules, tight, 16), tight);
}

TEST(ThreadShares, GiveTheNetworkAll) {
  const auto shares = share_threads(8, true, {});
  EXPECT_EQ(shares.model, 8);
  EXPECT_EQ(shares.reader, 2);
  EXPECT_EQ(share_threads(9, true, {c10::kCPU, c10::kCPU}).model, 4);
  EXPECT_EQ(share_threads(1, true, {}).reader, 1);
  EXPECT_EQ(share_threads(3, false, {}).model, 2);
  EXPECT_GE(share_threads(0, false, {}).reader, 1);
}

}  // namespace
}  // namespace oasis::infer
