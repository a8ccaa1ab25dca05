// Which scores --compare lets stand side by side.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "eval/comparison.h"
#include "oasis/core/error.h"
#include "stored_runs.h"

namespace oasis::eval {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;
using testing::ThrowsMessage;

class Comparability : public StoredRuns {
 protected:
  static SeedComparison against_dove(EvaluationResult other, bool allows_other_frames = false) {
    other.method = "other";
    EvaluationResult dove = scores({20});
    dove.versions["alex.pth"] = "sha256:1";
    return compare({other, dove}, allows_other_frames);
  }
  static EvaluationResult changed(const std::string& change) {
    return scores({21}, load_protocol("dove", {change}));
  }
};

TEST_F(Comparability, AMetricWithOtherSettingsIsOmittedAndNamed) {
  const SeedComparison compared = against_dove(changed("psnr.variant=basicsr"));
  for (const EvaluationResult& method : compared.methods) {
    EXPECT_THAT(method.means, ElementsAre(Key("lpips")));
  }
  EXPECT_THAT(compared.notes, ElementsAre(HasSubstr("psnr_rgb is omitted")));
  EvaluationResult other_weights = scores({21});
  other_weights.versions["alex.pth"] = "sha256:2";
  EXPECT_THAT(against_dove(other_weights).methods[0].means, ElementsAre(Key("psnr_rgb")));
}

TEST_F(Comparability, AlignmentAndSettingsOfOtherMetricsDoNotMatter) {
  for (const char* change : {"frames.align=resize", "ssim.y=y_bt601", "scores.decimals=2"}) {
    EXPECT_EQ(against_dove(changed(change)).differences.size(), 2U) << change;
  }
}

TEST_F(Comparability, WithoutAComparableMetricItIsRefused) {
  for (const char* change : {"frames.border=4", "frames.untagged_matrix=by_size"}) {
    EXPECT_THAT([&] { against_dove(changed(change)); },
                ThrowsMessage<Error>(HasSubstr("no metric is comparable")));
  }
}

TEST_F(Comparability, OtherFramesOrCropsNeedAlignAndMarkTheSmallerOne) {
  std::vector others(3, scores({21}));
  others[0].clips[0].frames = 5;
  others[1].clips[0].width = 32;
  others[2].frames = {5, 13};
  for (const EvaluationResult& other : others) {
    EXPECT_THAT([&] { against_dove(other); }, ThrowsMessage<Error>(HasSubstr("pass --align")));
  }
  EXPECT_THAT(against_dove(others[1], true).has_other_frames, ElementsAre(true, false));
  write_file("flash.json", to_json(others[1]));
  write_run("ours", "", {{"A", scores({20})}});
  ASSERT_EQ(run("--compare ours flash=flash.json --align centre --table t.md"), 0) << said();
  EXPECT_THAT(read_file("t.md"), HasSubstr("| ours | flash\\* |"));
}

TEST_F(Comparability, ClipsBesideStoredScoresGetTheirProtocol) {
  make_clip("A/hq/a", 3, 32, 32, pattern_reference);
  make_clip("A/lq/a", 3, 8, 8, pattern_reference);
  ASSERT_EQ(run("--model bicubic --dataset A --output out --metrics ssim --border 2 --frames 1:3"),
            0)
      << said();
  const std::string arguments = "--compare again=out/A out --reference A/hq --json c.json";
  ASSERT_EQ(run(arguments), 0) << said();
  const auto differences = nlohmann::json::parse(read_file("c.json"))["differences"];
  ASSERT_EQ(differences.size(), 1U);
  EXPECT_EQ(differences[0]["mean_difference"], 0);
  EXPECT_EQ(run(arguments + " --protocol plain --metrics ssim"), 2) << said();
}

}  // namespace
}  // namespace oasis::eval
