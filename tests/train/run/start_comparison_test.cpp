#include "train/run/start_comparison.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

namespace oasis::train {
namespace {

/// Returns the recommended folder, or "no comparison".
std::string recommended_folder(const std::map<std::string, Curve>& curves,
                               BestMetric metric = BestMetric::psnr) {
  const auto comparison = compare_with_start(curves, metric, 10);
  return comparison ? comparison->recommended : "no comparison";
}

TEST(StartComparison, RecommendsOnlyAModelThatBeatsTheStart) {
  const auto by_psnr = [](double middle, double last) {
    return recommended_folder({{"validation/psnr_y", {{0, 30}, {5, middle}, {10, last}}}});
  };
  EXPECT_EQ(by_psnr(29, 31), "model");
  EXPECT_EQ(by_psnr(31, 29), "best");
  EXPECT_EQ(by_psnr(31, NAN), "best");
  EXPECT_EQ(by_psnr(28, 29), "");
  EXPECT_EQ(by_psnr(30, 30), "");
}

TEST(StartComparison, UsesTheMetricThatSelectsTheBestModel) {
  const std::map<std::string, Curve> curves = {{"validation/psnr_y", {{0, 30}, {10, 29}}},
                                               {"validation/ssim_y", {{0, 0.8}, {10, 0.9}}},
                                               {"validation/lpips", {{0, 0.4}, {10, 0.3}}},
                                               {"validation/dists", {{0, 0.2}, {10, 0.3}}}};
  EXPECT_EQ(recommended_folder(curves, BestMetric::ssim), "model");
  EXPECT_EQ(recommended_folder(curves, BestMetric::lpips), "model");
  EXPECT_EQ(recommended_folder(curves, BestMetric::dists), "");
  EXPECT_THAT(compare_with_start(curves, BestMetric::psnr, 10).value_or(StartComparison()).summary,
              ::testing::HasSubstr("validation/psnr_y went from 30.0000 to 29.0000 (-1.0000)"));
}

TEST(StartComparison, WithTheLpipsLossALowerPsnrAloneDoesNotRecommendTheStart) {
  LossConfig loss;
  loss.lpips = losses::LpipsNet::vgg;
  const auto verdict = [&loss](BestMetric metric, double psnr) {
    const std::map<std::string, Curve> curves = {{"validation/psnr_y", {{0, 30}, {10, psnr}}},
                                                 {"validation/lpips", {{0, 0.3}, {10, 0.4}}}};
    const auto result = compare_with_start(curves, metric, 10, loss).value_or(StartComparison());
    return result.verdict + " " + result.recommended;
  };
  EXPECT_EQ(verdict(BestMetric::psnr, 29), "inconclusive model");
  EXPECT_EQ(verdict(BestMetric::psnr, NAN), "not_better ");
  EXPECT_EQ(verdict(BestMetric::lpips, 29), "not_better ");
  loss.lpips_weight = 0;
  EXPECT_EQ(verdict(BestMetric::psnr, 29), "not_better ");
}

TEST(StartComparison, NeedsScoresOfBothModelsOnTheSameClips) {
  EXPECT_EQ(recommended_folder({}), "no comparison");
  EXPECT_EQ(recommended_folder({{"validation/psnr_y", {{5, 30}, {10, 29}}}}), "no comparison");
  EXPECT_EQ(recommended_folder({{"validation/psnr_y", {{0, 30}, {5, 29}}}}), "no comparison");
  // The PSNR of bicubic upscaling went from 29 to 24 dB, so the clips have changed.
  EXPECT_EQ(recommended_folder({{"validation/psnr_y", {{0, 30}, {10, 26}}},
                                {"validation/gain_db", {{0, 1}, {10, 2}}}}),
            "no comparison");
}

}  // namespace
}  // namespace oasis::train
