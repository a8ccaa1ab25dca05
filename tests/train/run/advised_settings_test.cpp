// What the trainer says about missing LPIPS weights and about its settings.
#include <string>

#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class AdvisedSettings : public SavedRuns {};

TEST_F(AdvisedSettings, LpipsNeedsOnlyItsPublishedWeights) {
  const std::string command =
      "OASIS_MODELS_DIR=none oasis-train --config config.yaml --set loss.lpips=";
  EXPECT_THAT(expect(2, command + "vgg"), AllOf(HasSubstr("LPIPS_v0.1_vgg-a78928a0.pth"),
                                                HasSubstr("oasis-models get lpips-vgg\n")));
  EXPECT_THAT(expect(2, command + "alex"), HasSubstr("oasis-models get lpips-alex\n"));
}

TEST_F(AdvisedSettings, OnlySetLowersKeepLastOnResume) {
  train("--out run --set train.steps=8 --set train.keep_last=100");
  for (const std::string steps : {"10", "12"}) {
    EXPECT_THAT(train("--out run --set train.steps=" + steps),
                HasSubstr("keeping the run's train.keep_last of 100"));
  }
  EXPECT_EQ(checkpoints("run").size(), 6U);
  EXPECT_THAT(train("--out run --set train.steps=14 --set train.keep_last=1"),
              Not(HasSubstr("keeping")));
  EXPECT_LE(checkpoints("run").size(), 3U);
}

TEST_F(AdvisedSettings, OnlyTheLearningRateItselfIsSaidToMissMuon) {
  write_file("muon.yaml", "base: config.yaml\noptimizer: {muon: 0.01}\n");
  const auto warns = HasSubstr("does not affect Muon");
  EXPECT_THAT(train("--out a --set optimizer.min_lr=0", 0, "muon.yaml"), Not(warns));
  EXPECT_THAT(train("--out b --set optimizer.lr=0.001", 0, "muon.yaml"), warns);
}

}  // namespace
}  // namespace oasis::train
