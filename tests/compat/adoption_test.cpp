// A stage 2 run that a release started from another run's model/ copies that start model into its
// own folder when it is resumed.
#include <gmock/gmock.h>

#include "infer/run/models.h"
#include "released.h"

namespace oasis::compat {
namespace {

class Adoption : public Released {
 protected:
  Adoption() {
    for (const char* name : {"unfinished/second", "unfinished/second.yaml", "unfinished/videos",
                             "run", "start", "samples", "train.yaml"}) {
      copied(name);
    }
  }

  int resume_stage2(const std::string& options) const {
    return execute("oasis-train --config second.yaml --resume --device cpu --threads 1 " + options);
  }

  void expect_released_losses() const {
    expect_losses_of_4_steps(folder_ / "second/log.csv", kept("unfinished/second.csv"));
  }
};

TEST_P(Adoption, AfterOneResumeStage1MayBeDeleted) {
  ASSERT_EQ(resume_stage2("--set train.steps=3"), 0) << said();
  fs::remove_all(folder_ / "run");
  EXPECT_TRUE(succeeds("oasis-convert pack second/checkpoints/step-00000002 step2"));
  ASSERT_EQ(resume_stage2(""), 0) << said();
  expect_released_losses();
}

TEST_P(Adoption, AChangedOrMissingStartNamesTheCheckpointThatStillMatches) {
  ASSERT_TRUE(
      succeeds("oasis-train --config train.yaml --resume --device cpu --threads 1 --set "
               "train.steps=4 --set train.keep_last=2"));
  const std::string advice = "--set start=run/checkpoints/step-00000002";
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(resume_stage2(""), 2);
    EXPECT_THAT(said(), testing::HasSubstr(advice));
    EXPECT_EQ(execute("oasis-convert pack second out"), 2);
    EXPECT_THAT(said(), testing::HasSubstr(advice));
    fs::remove_all(folder_ / "run/model");
  }
  ASSERT_EQ(resume_stage2(advice + " --set train.steps=3"), 0) << said();
  fs::remove_all(folder_ / "run");
  ASSERT_EQ(resume_stage2(advice), 0) << said();
  expect_released_losses();
}

// The release's journals and output marks identify a checkpoint by the hashes of the model that the
// release rebuilt from it.
TEST_P(Adoption, ACheckpointKeepsTheIdentityThatTheReleaseRecorded) {
  const auto identity = [](const char* name) {
    return infer::model_identity(infer::find_models(kept(name)));
  };
  EXPECT_EQ(identity("run/checkpoints/step-00000002"), identity("run/model"));
}

INSTANTIATE_TEST_SUITE_P(, Adoption, testing::Values("be821bc3"), commit_of);

}  // namespace
}  // namespace oasis::compat
