// A run with parameter groups and test-set scores, as release ce6945f3 wrote it.
#include <gmock/gmock.h>

#include <string>

#include "released.h"

namespace oasis::compat {
namespace {

class ScoredRuns : public Released {
 protected:
  ScoredRuns() {
    fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
    set_times(folder_);
  }

  testing::AssertionResult resumes() const {
    return succeeds("oasis-train --config scored.yaml --resume --device cpu --threads 1");
  }
};

TEST_P(ScoredRuns, ARunResumesWithItsGroupsAndItsBestScore) {
  ASSERT_TRUE(resumes());
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("warning")));
  expect_losses_of_4_steps(folder_ / "scored/log.csv", folder_ / "scored.csv");
  for (const std::string step : {"0", "2", "4"}) {
    EXPECT_THAT(read_file("scored/log.csv"),
                testing::HasSubstr("\n" + step + ",evaluation/set/psnr_rgb,"));
  }
  EXPECT_EQ(shell("ls -d scored/best*"), 0);
  EXPECT_EQ(said(), "scored/best\n") << "the stored score was taken for one of another test set";
}

TEST_P(ScoredRuns, StoredScoresCanBeCompared) {
  EXPECT_TRUE(
      succeeds("oasis-eval --compare scored/evaluation/set.json scored/evaluation/set.json"));
  ASSERT_TRUE(succeeds("oasis-eval --compare scored --figure crops"));
  EXPECT_THAT(said(), testing::ContainsRegex("scored +0 +2\n.*set +scored +12.80\n"));
  EXPECT_TRUE(fs::exists(folder_ / "crops/crop-scored.png"));
}

TEST_P(ScoredRuns, APackWithIntervalsAndReversalIsKept) {
  const fs::path samples = folder_ / "packed/samples-000000.safetensors";
  const auto written = fs::last_write_time(samples);
  ASSERT_TRUE(succeeds("oasis-data pack packed --config scored.yaml --samples 1"));
  EXPECT_TRUE(fs::last_write_time(samples) == written);
}

TEST_P(ScoredRuns, OutputsOfItsCheckpointAreKept) {
  ASSERT_TRUE(
      succeeds("oasis-infer set/LR upscaled --model scored/checkpoints/step-00000002 "
               "--precision fp32 --device cpu --threads 1"));
  EXPECT_THAT(said(), testing::ContainsRegex("done before +2"));
}

TEST_P(ScoredRuns, ModelsMadeFromItNameNoTrainingClip) {
  ASSERT_EQ(shell("grep garden_party scored/model/head_map.yaml"), 0);
  ASSERT_TRUE(succeeds("oasis-convert pack scored/checkpoints/step-00000002 shared"));
  ASSERT_TRUE(succeeds("oasis-convert export --lora --model scored/model --out lora"));
  ASSERT_TRUE(resumes());
  EXPECT_EQ(shell("grep -rla garden_party shared lora scored/model"), 1) << said();
  EXPECT_EQ(read_file("scored/checkpoints/step-00000004/head_map.yaml"),
            read_file("scored/model/head_map.yaml"));
}

INSTANTIATE_TEST_SUITE_P(, ScoredRuns, testing::Values("ce6945f3"), commit_of);

}  // namespace
}  // namespace oasis::compat
