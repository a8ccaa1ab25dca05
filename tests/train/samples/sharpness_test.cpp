#include "train/sharpness.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <string>

#include "../train_program.h"
#include "support/paths.h"
#include "train/run/training_log.h"

namespace oasis::train {
namespace {

TEST(Sharpness, IsTheRatioOfFineDetail) {
  torch::manual_seed(1);
  const at::Tensor truth = at::rand({3, 2, 16, 16}) - 0.5;
  EXPECT_DOUBLE_EQ(relative_sharpness(truth, truth), 1);
  EXPECT_NEAR(relative_sharpness(0.5 * truth + 0.2, truth), 0.5, 1e-3);
  EXPECT_LT(relative_sharpness(at::avg_pool2d(truth, 3, 1, 1), truth), 0.2);
  EXPECT_DOUBLE_EQ(relative_sharpness(0 * truth, 0 * truth), 1);
}

TEST_F(TrainProgram, ValidationLogsSharpness) {
  const std::string clip = test::source_dir() + "/samples/sample.mp4";
  ASSERT_EQ(run("out", {"--set", "data.validation=" + clip, "--set", "train.steps=1", "--set",
                        "train.validation_frames=1"}),
            0)
      << log("out");
  const auto curves = read_curves(folder_ / "out");
  const double bicubic = curves.at("validation/sharpness_bicubic").front().second;
  EXPECT_GT(bicubic, 0);
  EXPECT_LT(bicubic, 0.9);
  // The untrained decoder returns bicubic, and the first step has a learning rate of 0.
  EXPECT_NEAR(curves.at("validation/sharpness").front().second, bicubic, 1e-3);
}

}  // namespace
}  // namespace oasis::train
