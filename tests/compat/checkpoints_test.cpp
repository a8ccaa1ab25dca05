#include "released.h"

namespace oasis::compat {
namespace {

using Checkpoints = Released;

TEST_P(Checkpoints, UpscaleAsTheModelThatTheReleaseWroteAtThatStep) {
  make_clip("in.mkv", "-f lavfi -i testsrc2=size=32x32 -frames:v 5 -c:v ffv1");
  for (const auto& [model, out] : {std::pair{"start", "start.mkv"},
                                   {"run/model", "model.mkv"},
                                   {"run/checkpoints/step-00000002", "step.mkv"}}) {
    ASSERT_TRUE(
        succeeds("oasis-infer --codec ffv1 --model " + kept(model).string() + " in.mkv " + out));
  }
  EXPECT_EQ(difference(folder_ / "step.mkv", folder_ / "model.mkv").most, 0);
  EXPECT_GT(difference(folder_ / "step.mkv", folder_ / "start.mkv").most, 0);
}

TEST_P(Checkpoints, OnlyWarnOfAnotherPathToTheStartModel) {
  for (const char* name : {"run", "samples", "train.yaml"}) copied(name);
  const std::string resume =
      "oasis-train --config train.yaml --resume --set start=" + kept("start").string();
  EXPECT_EQ(execute(resume + " --set stage=2"), 2) << said();
  EXPECT_TRUE(succeeds(resume));
  EXPECT_EQ(said().find("warning: start was start and is now") != std::string::npos,
            !has_hashes_of_start())
      << said();
}

INSTANTIATE_TEST_SUITE_P(, Checkpoints, testing::ValuesIn(releases_with("run")), commit_of);

}  // namespace

}  // namespace oasis::compat
