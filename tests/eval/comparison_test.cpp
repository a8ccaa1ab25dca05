#include "eval/comparison.h"

#include <gmock/gmock.h>

#include <cmath>
#include <limits>
#include <random>

#include "eval/mean_interval.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

using testing::Contains;
using testing::HasSubstr;

EvaluationResult method(const std::string& name, const std::map<std::string, double>& psnr) {
  EvaluationResult result;
  result.method = name;
  result.metrics = {{"psnr_y", "PSNR-Y", "dB", "", true, 2}};
  for (const auto& [clip, score] : psnr) {
    ClipResult entry;
    entry.name = clip;
    entry.scores["psnr_y"] = score;
    result.clips.push_back(entry);
  }
  return result;
}

TEST(MeanInterval, HasThePublishedQuantilesOfStudentsT) {
  const std::map<int, double> quantiles = {{1, 12.706}, {2, 4.303},  {3, 3.182},   {4, 2.776},
                                           {9, 2.262},  {30, 2.042}, {100, 1.984}, {99999, 1.960}};
  for (const auto& [degrees, quantile] : quantiles) {
    std::vector<double> values(degrees, 0);
    values.push_back(degrees + 1);  // The mean and its standard error are both 1.
    const Interval interval = mean_interval(values);
    EXPECT_NEAR(interval.low, 1 - quantile, 5e-4) << degrees;
    EXPECT_NEAR(interval.high, 1 + quantile, 5e-4) << degrees;
  }
  EXPECT_EQ(mean_interval({0.5, 0.5, 0.5}).low, 0.5);
  EXPECT_TRUE(std::isnan(mean_interval({}).mean));
}

TEST(MeanInterval, MissesTheTrueMeanInOneTrialOfTwenty) {
  std::mt19937 generator(1);
  std::normal_distribution<double> noise;
  for (const int clips : {2, 4, 10, 31}) {
    int misses = 0;
    for (int trial = 0; trial < 10000; ++trial) {
      std::vector<double> values(clips);
      for (double& value : values) value = noise(generator);
      const Interval interval = mean_interval(values);
      misses += interval.low > 0 || interval.high < 0 ? 1 : 0;
    }
    EXPECT_NEAR(misses, 500, 88) << clips;  // four standard deviations
  }
}

TEST(Compare, OneClipHasNoInterval) {
  auto second = method("b", {{"x", 32}});
  second.means["psnr_y"] = 32;
  const auto comparison = compare({method("a", {{"x", 30}}), second});
  EXPECT_THAT(to_csv(comparison), HasSubstr("b,32,2,,,1,1"));
  EXPECT_THAT(to_json(comparison), HasSubstr("\"low\": null"));
  EXPECT_THAT(to_json(comparison), HasSubstr("\"high\": null"));
}

TEST(Compare, NotesScoresThatLeaveOutDifferentFrames) {
  const auto without = [](const std::string& name, const std::vector<int>& frames) {
    auto result = method(name, {{"x", 30}});
    ClipResult& clip = result.clips[0];
    clip.frames = 3;
    clip.scores["iqa:niqe"] = 4;
    clip.per_frame["iqa:niqe"] = {4, 4, 4};
    for (const int frame : frames) clip.per_frame["iqa:niqe"][frame] = std::nan("");
    return result;
  };
  EXPECT_THAT(compare({without("a", {}), without("b", {1, 2})}).notes,
              Contains(HasSubstr("2 of 3 frames of b, and 0 of a")));
  EXPECT_EQ(compare({without("a", {0}), without("b", {})}).notes.size(), 1U);
  EXPECT_EQ(compare({without("a", {0}), without("b", {})}).methods[1].mean_clips["iqa:niqe"], 0);
  EXPECT_EQ(compare({without("a", {0}), without("b", {1})}).notes.size(), 1U);
  EXPECT_EQ(compare({without("a", {1}), without("b", {1})}).notes.size(), 0U);
}

TEST(Compare, PairsClipsAndCountsWins) {
  const auto comparison = compare({method("a", {{"x", 30}, {"y", 31}, {"z", 32}, {"only", 9}}),
                                   method("b", {{"x", 31}, {"y", 30}, {"z", 35}})});
  ASSERT_EQ(comparison.differences.size(), 1U);
  const auto& difference = comparison.differences[0];
  EXPECT_EQ(difference.method, "b");
  EXPECT_NEAR(difference.mean, 1.0, 1e-12);
  EXPECT_NEAR(difference.low, -3.968, 1e-3);
  EXPECT_NEAR(difference.high, 5.968, 1e-3);
  EXPECT_EQ(difference.wins, 2);
  EXPECT_EQ(difference.clips, 3);
  EXPECT_THAT(comparison.notes, Contains("b has no only"));
}

TEST(Compare, LowerCanBeBetter) {
  auto first = method("a", {{"x", 3}});
  first.metrics[0].higher_is_better = false;
  EXPECT_EQ(compare({first, method("b", {{"x", 2}})}).differences.at(0).wins, 1);
  EXPECT_EQ(compare({first, method("b", {{"x", 4}})}).differences.at(0).wins, 0);
}

TEST(Compare, InfiniteDifferencesDoNotCount) {
  const double inf = std::numeric_limits<double>::infinity();
  const auto comparison =
      compare({method("a", {{"x", inf}, {"y", 30}}), method("b", {{"x", inf}, {"y", 31}})});
  EXPECT_EQ(comparison.differences.at(0).clips, 1);
}

TEST(Compare, MetricsThatOneLacksAreNamed) {
  auto first = method("a", {{"x", 30}});
  first.metrics.push_back({"ssim_y", "SSIM-Y", "", "", true, 4});
  first.clips[0].scores["ssim_y"] = 0.9;
  auto second = method("b", {{"x", 31}});
  second.missing = {{"ssim_y", "why not"}};
  const auto comparison = compare({first, second});
  EXPECT_FALSE(comparison.empty);
  EXPECT_THAT(comparison.notes, Contains("ssim_y is omitted: b has no scores for it (why not)"));
  EXPECT_TRUE(compare({first, method("c", {{"other", 31}})}).empty);
}

TEST(ComparisonNames, MatchWithoutTheFolderOfTheGroundTruthUnlessThatIsAmbiguous) {
  const auto named = [](const std::vector<std::string>& names) {
    EvaluationResult result;
    result.method = names.front();
    result.metrics = {{"edges", "Edges", "", "", true, 0}};
    for (const std::string& name : names) {
      ClipResult& clip = result.clips.emplace_back();
      clip.name = name;
      clip.scores["edges"] = 1;
    }
    return result;
  };
  const EvaluationResult plain = named({"a", "b"});
  for (const auto& other : {named({"test/GT/a", "test/GT/b"}), named({"a/truth", "b/truth"})}) {
    EXPECT_EQ(compare({plain, other}).differences.at(0).clips, 2);
    EXPECT_EQ(compare({other, plain}).differences.at(0).clips, 2);
  }
  EXPECT_TRUE(compare({plain, named({"city/a", "wood/a"})}).empty);
}

}  // namespace
}  // namespace oasis::eval
