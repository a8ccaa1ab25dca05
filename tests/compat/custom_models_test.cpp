// The example of a custom model in release 7d7b05fa, and the files that were new in that release.
#include <gmock/gmock.h>

#include "adam_step.h"
#include "checkpoint/safetensors.h"
#include "oasis/eval/results_file.h"
#include "released.h"

namespace oasis::compat {
namespace {

class CustomModels : public Released {
 protected:
  CustomModels() { fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive); }

  /// How far the frames of `model` are from those of the release's result, in 8-bit levels.
  double distance_of_frames(const std::string& model) {
    EXPECT_TRUE(
        succeeds("compat_custom_model infer in.mkv out.mkv --overwrite --codec ffv1 --device cpu "
                 "--color-fix none --no-stabilise --precision fp32 --threads 1 --model " +
                 model));
    return difference(folder_ / "out.mkv", folder_ / "custom_result.mkv").of_a_frame;
  }
};

TEST_P(CustomModels, AResultGivesTheFramesOfItsRelease) {
  EXPECT_LT(distance_of_frames("custom_result"), 0.2);
  EXPECT_GT(distance_of_frames("custom/model"), 1);
}

// Rounding changes the gradients through this random decoder by several percent, so another CPU
// does not reach the release's result.
TEST_P(CustomModels, ARunResumesWithItsOptimizerState) {
  ASSERT_EQ(shell("compat_custom_model train --config custom.yaml --resume --device cpu "
                  "--threads 1 --set train.steps=3"),
            0)
      << said();
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  expect_third_adam_update(kept("unfinished/custom"), folder_ / "custom", 0.1);
  const auto weights = [](const fs::path& run, const char* file) {
    return checkpoint::load_safetensors(run / "custom/model" / file).at("adapter.up");
  };
  const char* ema = "weights_ema.safetensors";
  const at::Tensor mean =
      (weights(kept("unfinished"), ema) + weights(folder_, "weights.safetensors")) / 2;
  EXPECT_TRUE(weights(folder_, ema).allclose(mean, 0, 1e-6));
}

TEST_P(CustomModels, ACriticAndAMeanOverSomeClipsAreRead) {
  EXPECT_FALSE(checkpoint::load_safetensors(folder_ / "critic.safetensors").empty());
  EXPECT_EQ(eval::read_results(folder_ / "failed.json").mean_clips.at("iqa:paired"), 1);
}

INSTANTIATE_TEST_SUITE_P(, CustomModels, testing::Values("7d7b05fa"), commit_of);

}  // namespace
}  // namespace oasis::compat
