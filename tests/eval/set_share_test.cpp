#include "eval/sets/set_share.h"

#include <gmock/gmock.h>

#include <cmath>

namespace oasis::eval {
namespace {

TEST(SetShares, ClipsAreDealtBySize) {
  EXPECT_THAT(deal_clips({1, 2, 9, 3, 3}, 2), testing::ElementsAre(1, 1, 0, 1, 1));
  EXPECT_THAT(deal_clips({5, 5}, 4), testing::ElementsAre(0, 1));
}

TEST(SetShares, ScoresAreSummedInTheOrderOfTheClips) {
  const auto sent = [](const std::vector<double>& scores) {
    SetShare share;
    for (const double score : scores) {
      share.evaluation.result.clips.emplace_back().scores = {{"sum", score}, {"psnr", INFINITY}};
    }
    return decode_share(encode_share({.sets = {share}})).sets.front();
  };
  // In the order of the processes, 1e20 would absorb the last score.
  const SetShare all = join_shares({sent({}), sent({1e20, 1.0 / 3}), sent({-1e20})}, {1, 2, 1}, -1);
  EXPECT_EQ(all.evaluation.result.means.at("sum"), 1.0 / 3 / 3);
  EXPECT_EQ(all.evaluation.result.means.at("psnr"), INFINITY);
  EXPECT_EQ(all.evaluation.result.mean_clips.at("sum"), 3);
}

}  // namespace
}  // namespace oasis::eval
