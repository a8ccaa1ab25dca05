// What the trainer says about missing LPIPS weights, and about checkpoints that it will delete.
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

TEST_F(AdvisedSettings, ALowerKeepLastIsAnnouncedIfItDeletesCheckpoints) {
  train("--out run --set train.steps=4 --set train.keep_last=100");
  const auto silent = Not(HasSubstr("will delete"));
  EXPECT_THAT(train("--out run --set train.steps=4 --set train.keep_last=1"), silent);
  EXPECT_THAT(train("--out run --set train.steps=6 --set train.keep_last=4"), silent);
  EXPECT_THAT(train("--out run --set train.steps=8"),
              HasSubstr("warning: train.keep_last was 4 and is now 3, so training will delete up "
                        "to 1 of the 3 checkpoints"));
  EXPECT_THAT(train("--out run --set train.steps=10"), silent);
}

}  // namespace
}  // namespace oasis::train
