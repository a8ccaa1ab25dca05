#include "train/precision.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "../train_program.h"
#include "core/assumed_cpu_bf16.h"
#include "support/files.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

class AutoPrecision : public TrainProgram {
 protected:
  /// Trains up to `steps`, and returns the precision that the checkpoint records.
  std::string train(int steps, const std::string& precision) {
    const Arguments arguments = {"--set", "train.steps=" + std::to_string(steps), "--set",
                                 "precision=" + precision, "--resume"};
    EXPECT_EQ(run("run", arguments), 0) << log("run");
    return StoredRun(folder_ / "run").state.value().precision;
  }
};

TEST_F(AutoPrecision, FollowsTheDeviceThenTheCheckpointAndAnExplicitValueWins) {
  const test::AssumedCpuBf16 without_bf16("0");
  EXPECT_EQ(train(1, "auto"), "fp32");
  EXPECT_THAT(log("run"), ::testing::Not(::testing::HasSubstr("emulated")));
  EXPECT_EQ(train(2, "bf16"), "bf16");
  EXPECT_THAT(log("run"), ::testing::HasSubstr("this CPU has no bf16"));
  EXPECT_EQ(train(3, "auto"), "bf16");
}

TEST_F(AutoPrecision, IsBf16OnACpuThatHasIt) {
  const test::AssumedCpuBf16 with_bf16("1");
  EXPECT_EQ(train(1, "auto"), "bf16");
  EXPECT_THAT(log("run"), ::testing::Not(::testing::HasSubstr("emulated")));
  EXPECT_EQ(train(2, "fp32"), "fp32");
  EXPECT_EQ(train(3, "auto"), "fp32");
}

TEST_F(AutoPrecision, OfAReleasedCheckpointIsThatOfItsConfigurationOrBf16) {
  TrainConfig config;
  config.output = folder_ / "old";
  config.precision = "auto";
  for (const auto& [text, precision] :
       {std::pair("seed: 1", "bf16"), {"precision: fp32", "fp32"}}) {
    test::write_file(config.output / "checkpoints/step-00000002/state.json",
                     nlohmann::json{{"format", 1},
                                    {"step", 2},
                                    {"skipped", 0},
                                    {"seconds", 1},
                                    {"shards", 1},
                                    {"config", text}}
                         .dump());
    EXPECT_EQ(training_precision(config, StoredRun(config.output), c10::kCPU), precision) << text;
  }
  test::write_file(config.output / "checkpoints/step-00000004/state.json", "{");
  EXPECT_EQ(training_precision(config, StoredRun(config.output), c10::kCPU), "fp32")
      << "a damaged checkpoint is skipped";
}

}  // namespace
}  // namespace oasis::train
