// The edges of the rule. tests/train/histories checks it on whole runs.
#include "train/run/advice.h"

#include <gtest/gtest.h>

#include "train/end_run.h"

namespace oasis::train {
namespace {

RunScores scores_by(const std::string& metric, double start, double best, double last) {
  const auto score = [&metric](std::int64_t step, double merit) {
    return ModelScore{step, metric, {{metric, merit}}, /*gain_db=*/0, /*weight=*/1, {25, 0.3}};
  };
  return {score(0, start), score(5, best), score(10, last)};
}

TEST(Advice, RecommendsTheBestOfTheThreeAndTheFinalModelInANearTie) {
  struct Case {
    const char* metric;
    double start, best, last;
    const char* folder;
  };
  for (const auto& [metric, start, best, last, folder] : {Case{"psnr", 30, 31, 31, "model"},
                                                          {"psnr", 30, 31.09, 31, "model"},
                                                          {"psnr", 30, 31.11, 31, "best"},
                                                          {"psnr", 30, 30.01, 29.99, "model"},
                                                          {"psnr", 30, 30.06, 29.95, "best"},
                                                          {"psnr", 30, 31, NAN, "best"},
                                                          {"psnr", 30, 29, 29, ""},
                                                          {"psnr", 30, 29.91, 29.91, "model"},
                                                          {"psnr", 30, 29.95, 29.89, ""},
                                                          {"ssim", 0.8, 0.901, 0.9, "model"},
                                                          {"ssim", 0.8, 0.903, 0.9, "best"},
                                                          {"lpips", -0.4, -0.3, -0.304, "model"},
                                                          {"lpips", -0.4, -0.3, -0.306, "best"},
                                                          {"dists", -0.2, -0.3, -0.3, ""}}) {
    EXPECT_EQ(advise(scores_by(metric, start, best, last), false).folder, folder)
        << metric << " " << start << " " << best << " " << last;
  }
}

TEST(Advice, TheLpipsLossMayCostTwoDecibels) {
  const auto verdict = [](double best, double last) {
    return advise(scores_by("psnr", 30, best, last), /*has_perceptual_loss=*/true).verdict;
  };
  EXPECT_EQ(verdict(32.9, 31), Verdict::better);
  EXPECT_EQ(verdict(33.1, 31), Verdict::best_is_better);
  EXPECT_EQ(verdict(30.5, 29), Verdict::inconclusive);
  EXPECT_EQ(verdict(29, 28.1), Verdict::inconclusive);
  EXPECT_EQ(verdict(29, 27.9), Verdict::not_better);
  EXPECT_EQ(verdict(29, NAN), Verdict::not_better);
  EXPECT_EQ(advise(scores_by("lpips", -0.3, -0.4, -0.4), true).verdict, Verdict::not_better);
}

TEST(Advice, TheSameHoldsForATestSetsPsnrUnlessTheUserHasChosenIt) {
  RunScores scores = scores_by("set/psnr_rgb", 30, 29, 29);
  EXPECT_EQ(advise(scores, true).verdict, Verdict::not_better);
  scores.is_default_metric = true;
  EXPECT_EQ(advise(scores, true).verdict, Verdict::inconclusive);
}

TEST(Advice, SoMayAnAdversarialOrCustomLoss) {
  const RunScores scores = scores_by("psnr", 30, 29.6, 29.6);
  TrainConfig plain;
  plain.start = "start";
  TrainConfig adversarial = plain, custom = plain;
  adversarial.loss.adversarial = 0.01;
  custom.supplied.losses = true;
  EXPECT_EQ(advice_for(plain, scores).folder, "");
  EXPECT_EQ(advice_for(adversarial, scores).folder, "model");
  EXPECT_EQ(advice_for(custom, scores).folder, "model");
}

TEST(Advice, AModelFarBelowBicubicIsTheDefaultOnlyUnderAPerceptualMetric) {
  for (const std::string metric : {"psnr", "ssim", "lpips"}) {
    RunScores scores = scores_by(metric, 0, 1, 1);
    scores.last->gain_db = -1.9;
    EXPECT_TRUE(advise(scores, false).as_default && !advise(scores, false).below_bicubic);
    scores.last->gain_db = -2.1;
    EXPECT_TRUE(advise(scores, false).below_bicubic);
    EXPECT_EQ(advise(scores, false).as_default, metric == "lpips");
  }
}

TEST(Advice, NeedsScoresOfTheStartAndTheFinalModelOnTheSameClips) {
  std::vector<RunScores> cases(4, scores_by("psnr", 30, 29, 29));
  cases[0].start.reset();
  cases[1].last.reset();
  cases[2].start->set.bicubic_psnr += 0.01;
  cases[3].start->merits = {{"dists", -0.2}};
  for (const RunScores& scores : cases) {
    EXPECT_FALSE(advise(scores, false).verdict);
    EXPECT_EQ(advise(scores, false).folder, "model");
  }
}

TEST(Advice, SaysThatAnotherMetricPreventsTheComparison) {
  RunScores scores = scores_by("ssim", 0.7, 0.8, 0.8);
  scores.start = scores_by("psnr", 30, 29, 29).start;
  EXPECT_NE(advise(scores, false).obstacle, "");
}

TEST(Advice, SaysThatAnEditedMetricPreventsTheComparison) {
  RunScores scores = scores_by("set/mine", 30, 29, 29);
  scores.start->fixed_values = scores.last->fixed_values = {{"set/mine", 1}};
  EXPECT_EQ(advise(scores, false).obstacle, "");
  scores.last->fixed_values["set/mine"] = 2;
  EXPECT_NE(advise(scores, false).obstacle, "");
}

}  // namespace
}  // namespace oasis::train
