// Exported LoRA folders, merged models and a run with a critic, as release b02a14cf wrote them.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>

#include "released.h"

namespace oasis::compat {
namespace {

class SharedLoras : public Released {
 protected:
  SharedLoras() { fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive); }

  /// Runs oasis-convert merge, and returns its warnings and errors.
  std::string merge(const std::string& model, const std::string& lora, const std::string& rest,
                    int status = 0) const {
    const std::string command =
        fmt::format("oasis-convert merge --quiet --model {} --lora {} {}", model, lora, rest);
    EXPECT_EQ(execute(command), status) << command << "\n" << said();
    return said();
  }
};

TEST_P(SharedLoras, AFolderRebuildsTheModelThatItsReleaseMerged) {
  EXPECT_EQ(merge("base", "first-lora", "rebuilt"), "");
  for (const std::string part : {"dit", "dit_ema", "projector", "projector_ema"}) {
    const std::string file = part + ".safetensors";
    EXPECT_LT(distance("rebuilt/" + file, "merged/" + file), 1e-5) << file;
  }
}

TEST_P(SharedLoras, AMergedModelTakesTheSecondStageAndGivesItsFrames) {
  EXPECT_EQ(merge("merged", "second-lora", "both"), "");
  ASSERT_TRUE(
      succeeds("oasis-infer clips/a.mkv both.mkv --model both --codec ffv1 --color-fix none "
               "--no-stabilise --precision fp32 --device cpu --threads 1"));
  EXPECT_LT(difference(folder_ / "both.mkv", folder_ / "second.mkv").of_a_frame, 0.2);
  EXPECT_THAT(merge("base", "second-lora", "skipped"), testing::HasSubstr("earlier stages"));
}

TEST_P(SharedLoras, ARecordedLoraIsRefusedWeakenedAndRemoved) {
  for (const char* model : {"merged", "second"}) {
    EXPECT_THAT(merge(model, "first-lora", "twice", 2), testing::HasSubstr("already contains"));
  }
  EXPECT_EQ(merge("merged", "first-lora", "--strength -0.25 weaker"), "");
  EXPECT_EQ(merge("weaker", "first-lora", "--strength -0.5 weakest"), "");
  EXPECT_EQ(merge("weakest", "first-lora", "--strength -0.25 removed"), "");
  for (const char* file : {"removed/dit.safetensors", "removed/dit_ema.safetensors"}) {
    EXPECT_LT(distance(file, "base/dit.safetensors"), 1e-5) << file;
  }
  EXPECT_EQ(merge("removed", "first-lora", "again"), "");
}

TEST_P(SharedLoras, ALoraThatARoundedFileWeakenedIsStillKnown) {
  EXPECT_THAT(merge("weakened", "second-lora", "twice", 2), testing::HasSubstr("strength 0.06"));
  EXPECT_EQ(merge("weakened", "second-bf16.safetensors", "--strength -0.06 removed"), "");
  EXPECT_EQ(merge("removed", "second-lora", "again"), "");
}

TEST_P(SharedLoras, ARunResumesWithTheLearningRatesOfItsAdapterAndCritic) {
  ASSERT_TRUE(
      succeeds("compat_adapter train --config critic.yaml --resume --device cpu --threads 1"));
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  expect_losses_of_4_steps(folder_ / "critic/log.csv", folder_ / "critic.csv");
}

INSTANTIATE_TEST_SUITE_P(, SharedLoras, testing::Values("b02a14cf"), commit_of);

}  // namespace
}  // namespace oasis::compat
