#include "train/precision.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "oasis/core/device.h"
#include "support/files.h"
#include "train_program.h"

namespace oasis::train {
namespace {

class AutoPrecision : public TrainProgram {
 protected:
  /// Trains up to `steps`, and returns the precision that the checkpoint records.
  std::string train(int steps, const std::string& precision) {
    const Arguments arguments = {"--set", "train.steps=" + std::to_string(steps), "--set",
                                 "precision=" + precision, "--resume"};
    EXPECT_EQ(run("run", arguments), 0) << log("run");
    return CheckpointFolder(folder_ / "run").newest_precision().value_or("none");
  }

  const std::string native_ = processor_multiplies_bf16() ? "bf16" : "fp32";
  const std::string other_ = processor_multiplies_bf16() ? "fp32" : "bf16";
};

TEST_F(AutoPrecision, FollowsTheDeviceThenTheCheckpointAndAnExplicitValueWins) {
  EXPECT_EQ(train(1, "auto"), native_);
  EXPECT_THAT(log("run"), ::testing::Not(::testing::HasSubstr("emulated")));
  EXPECT_EQ(train(2, other_), other_);
  EXPECT_EQ(log("run").find("this CPU has no bf16") != std::string::npos, other_ == "bf16");
  EXPECT_EQ(train(3, "auto"), other_);
}

TEST_F(AutoPrecision, OfAReleasedCheckpointIsThatOfItsConfigurationOrBf16) {
  TrainConfig config;
  config.output = folder_ / "old";
  config.precision = "auto";
  for (const auto& [text, precision] :
       {std::pair("seed: 1", "bf16"), {"precision: fp32", "fp32"}}) {
    test::write_file(config.output / "checkpoints/step-00000002/state.json",
                     nlohmann::json{{"config", text}}.dump());
    EXPECT_EQ(training_precision(config, c10::kCPU), precision) << text;
  }
  test::write_file(config.output / "checkpoints/step-00000004/state.json", "{");
  EXPECT_EQ(training_precision(config, c10::kCPU), "fp32") << "a damaged checkpoint is skipped";
}

}  // namespace
}  // namespace oasis::train
