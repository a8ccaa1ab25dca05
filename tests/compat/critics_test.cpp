// Runs with a critic, results of custom models, and incomplete scores, as release 76c3c84d wrote
// them.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "adam_step.h"
#include "checkpoint/safetensors.h"
#include "core/files/file_hash.h"
#include "released.h"
#include "support/paths.h"

namespace oasis::compat {
namespace {

class WithCritics : public Released {
 protected:
  WithCritics() { fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive); }
};

// The model's only update is its first, which Adam makes about the learning rate times the sign of
// the gradient. Rounding can flip that sign where a gradient is near zero, so a few weights may
// differ. That update does not depend on the critic's moments, which are checked separately.
TEST_P(WithCritics, ARunResumesBetweenTwoUpdatesOfItsCritic) {
  const auto weights_unlike_release = [this] {
    const auto then = checkpoint::load_safetensors(folder_ / "dit_after_4_steps.safetensors");
    std::int64_t count = 0;
    for (const auto& [name, now] :
         checkpoint::load_safetensors(folder_ / "critic/model/dit.safetensors")) {
      count += now.isclose(then.at(name), 0, 1e-3).logical_not().sum().item<std::int64_t>();
    }
    return count;
  };
  const std::int64_t before = weights_unlike_release();
  ASSERT_TRUE(
      succeeds("oasis-train --config critic.yaml --resume --device cpu --threads 1 --set "
               "train.save_every=1"));
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  EXPECT_LT(weights_unlike_release(), before / 20);
  expect_third_adam_update(kept("unfinished/critic"), folder_ / "critic", 0.02);
}

TEST_P(WithCritics, ACustomModelResumesToTheResultOfItsRelease) {
  ASSERT_EQ(shell("compat_custom_trainer custom.yaml"), 0) << said();
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("warning: the run")));
  for (const std::string name : {"weights.safetensors", "weights_ema.safetensors"}) {
    EXPECT_TRUE(checkpoint::load_safetensors(folder_ / "custom/model" / name).contains("gain"));
    EXPECT_LT(distance("custom/model/" + name, "custom_result/" + name), 1e-5) << name;
  }
}

TEST_P(WithCritics, ScoresWithAFailedMetricAreComparedAndCompleted) {
  ASSERT_TRUE(succeeds("oasis-eval --compare complete.json failed.json"));
  EXPECT_THAT(said(), testing::ContainsRegex("iqa:paired +failed +\\+0.0000 .* of 1 clip"));
  const std::string stand_in = test::source_dir() + "/tests/eval/iqa_stand_in";
  ASSERT_EQ(shell("PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=" + test::shell_word(stand_in) + " " +
                  test::forked("oasis-eval clips clips --metrics psnr,iqa:paired --device cpu "
                               "--threads 1 --name failed --json failed.json")),
            0)
      << said();
  EXPECT_EQ(nlohmann::json::parse(read_file("failed.json")).at("means"),
            nlohmann::json::parse(read_file("complete.json")).at("means"));
}

TEST_P(WithCritics, RoutingStatisticsAreReused) {
  const std::string scores = read_file("routing/scores.csv");
  ASSERT_TRUE(fs::remove(folder_ / "routing/scores.csv"));
  ASSERT_TRUE(
      succeeds("oasis-route --model base --videos videos --frames 5 "
               "--out routing --device cpu --precision fp32"));
  EXPECT_THAT(said(), testing::HasSubstr("(1 from an earlier run"));
  EXPECT_EQ(read_file("routing/scores.csv"), scores);
}

INSTANTIATE_TEST_SUITE_P(, WithCritics, testing::Values("76c3c84d"), commit_of);

}  // namespace
}  // namespace oasis::compat
