// A run with an EMA and a baseline, and its packed test set, as release 7107f31b wrote them.
#include <gmock/gmock.h>

#include <string>

#include "released.h"

namespace oasis::compat {
namespace {

class WithBaselines : public Released {
 protected:
  WithBaselines() {
    fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
    set_times(folder_);
  }

  testing::AssertionResult resumes(const std::string& options = "") const {
    return succeeds("oasis-train --config scored.yaml --resume --device cpu --threads 1 " +
                    options);
  }

  double logged_score(const std::string& log, const std::string& step) const {
    const std::string text = read_file(log), start = "\n" + step + ",evaluation/set/psnr_rgb,";
    const std::size_t at = text.find(start);
    return at == std::string::npos ? 0 : std::stod(text.substr(at + start.size()));
  }
};

// The scores are those of the EMA, so the last one also checks its decay.
TEST_P(WithBaselines, ARunResumesWithItsEmaAndItsScores) {
  ASSERT_TRUE(resumes());
  EXPECT_THAT(said(), testing::HasSubstr("changed since step 2: train.steps: 2 -> 4\n"));
  EXPECT_THAT(said(), testing::HasSubstr("trails bicubic: psnr_rgb -5.4"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("left out only after")));
  expect_losses_of_4_steps(folder_ / "scored/log.csv", folder_ / "scored.csv");
  for (const std::string step : {"0", "2", "4"}) {
    EXPECT_NEAR(logged_score("scored/log.csv", step), logged_score("scored.csv", step), 0.01);
  }
  EXPECT_THAT(read_file("scored/run.json"), testing::HasSubstr(R"("EMA warm-up":"false")"));
  EXPECT_EQ(shell("ls -d scored/best*"), 0);
  EXPECT_EQ(said(), "scored/best\n") << "the stored score was taken for one of another test set";
}

TEST_P(WithBaselines, ARunWithItsOwnSettingsReportsNoChangeAndKeepsItsBest) {
  const auto best = [this] {
    return read_file("scored/best/validation_score.json") +
           read_file("scored/best/projector_ema.safetensors");
  };
  const std::string before = best();
  ASSERT_TRUE(resumes("--set train.steps=2"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("change")));
  EXPECT_TRUE(best() == before);
}

TEST_P(WithBaselines, StoredScoresCanBeCompared) {
  ASSERT_TRUE(succeeds("oasis-eval --compare scored earlier=evaluated/earlier-1/set.json"));
  EXPECT_THAT(said(), testing::AllOf(testing::HasSubstr("14.41"), testing::HasSubstr("21.64")));
}

TEST_P(WithBaselines, ASetKeepsItsCutNameAndLosesItsConfiguration) {
  const std::string clip = read_file("set/hq/walk_29.mkv");
  ASSERT_TRUE(
      succeeds("oasis-data pack set --config scored.yaml --set data.train=footage --set "
               "degradation=bicubic --whole --seeds 1"));
  EXPECT_TRUE(read_file("set/hq/walk_29.mkv") == clip);
  EXPECT_EQ(shell("ls set set/hq | xargs"), 0);
  EXPECT_EQ(said(), "set: hq lq set.json set/hq: bars.mkv walk_29.mkv\n");
  EXPECT_THAT(read_file("set/set.json"), testing::Not(testing::HasSubstr("projector_init")));
}

TEST_P(WithBaselines, ARunLeavesOutTheSourcesOfItsSetFromNowOn) {
  fs::copy(folder_ / "footage", folder_ / "videos/footage", fs::copy_options::recursive);
  ASSERT_TRUE(resumes());
  EXPECT_THAT(said(), testing::HasSubstr("only after step 2, which affects the weights: "
                                         "footage/bars.mkv, footage/walk_29.97fps"));
  expect_losses_of_4_steps(folder_ / "scored/log.csv", folder_ / "scored.csv");
}

INSTANTIATE_TEST_SUITE_P(, WithBaselines, testing::Values("7107f31b"), commit_of);

}  // namespace
}  // namespace oasis::compat
