// Outputs that start earlier or later than their reference fail, or get a warning with --align.
#include <gmock/gmock.h>

#include "eval_fixture.h"

namespace oasis::eval {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class FrameOffset : public EvalTest {
 protected:
  FrameOffset() { options_.protocol = load_protocol("dove", {"frames.align=crop"}); }

  /// A pan that starts `offset` frames late, without its first `top` rows.
  static Paint pan(int offset, int top = 0) {
    return [=](int t, int c, int y, int x) {
      return pattern_reference(0, c, y + top, x + 100 + t - offset);
    };
  }

  Evaluation scored(const std::filesystem::path& output) const {
    return evaluate({{"a", output, folder_ / "gt", {}, ""}}, options_);
  }
  std::vector<std::string> warnings(int frames, const Paint& paint, int height = 32) const {
    std::filesystem::remove_all(folder_ / "out");
    return scored(make_clip("out", frames, 32, height, paint)).result.warnings;
  }

  EvaluationOptions options_ = options("psnr_rgb", "dove");
};

TEST_F(FrameOffset, IsFoundInBothDirections) {
  make_clip("gt", 12, 32, 32, pan(0));
  EXPECT_THAT(warnings(16, pan(4)),
              ElementsAre(HasSubstr("4 frames from the start of the output")));
  EXPECT_THAT(warnings(11, pan(-1)),
              ElementsAre(HasSubstr("1 frame from the start of the reference")));
  EXPECT_THAT(warnings(11, pan(3)), ElementsAre(HasSubstr("offset of +3,")));
  EXPECT_THAT(warnings(76, pan(64)), ElementsAre(HasSubstr("offset of +64,")));
  for (const int frames : {1, 9, 16}) EXPECT_THAT(warnings(frames, pan(0)), IsEmpty()) << frames;
}

TEST_F(FrameOffset, IsFoundWithAnotherCropOrAFrameRange) {
  make_clip("gt", 12, 32, 32, pan(0));
  EXPECT_THAT(warnings(16, pan(4, 4), 24),
              ElementsAre(HasSubstr("offset of +4,"), HasSubstr("--align centre")));
  options_.frames = {2, 5};
  EXPECT_THAT(warnings(16, pan(4)), ElementsAre(HasSubstr("offset of +4,")));
}

TEST_F(FrameOffset, ChangesNoScoreAndIsReportedForCachedOnes) {
  make_clip("gt", 12, 32, 32, pan(0));
  const auto means = scored(make_clip("cut", 12, 32, 32, pan(4))).result.means;
  const auto output = make_clip("out", 16, 32, 32, pan(4));
  options_.clips = folder_ / "cache";
  for (const int reused : {0, 1}) {
    const Evaluation evaluation = scored(output);
    EXPECT_EQ(evaluation.reused, reused);
    EXPECT_EQ(evaluation.result.means, means);
    EXPECT_THAT(evaluation.result.warnings, ElementsAre(HasSubstr("offset of +4,")));
  }
}

TEST_F(FrameOffset, FailsTheClipBeforeTheMeansUnlessTheLengthsAreEqual) {
  const auto truth = make_clip("gt", 12, 32, 32, pan(0));
  const std::vector<ClipPair> pairs = {
      {"late", make_clip("late", 10, 32, 32, pan(-2)), truth, {}, ""},
      {"equal", make_clip("equal", 12, 32, 32, pan(-2)), truth, {}, ""}};
  for (const char* protocol : {"dove", "plain"}) {
    options_.protocol = load_protocol(protocol);
    const EvaluationResult result = evaluate(pairs, options_).result;
    EXPECT_THAT(result.clips[0].error, HasSubstr("offset of -2,")) << protocol;
    EXPECT_EQ(result.means, result.clips[1].scores) << protocol;
    options_.frames = {0, 8};  // The protocol plain accepts the pair only within a range.
  }
}

TEST_F(FrameOffset, FailsAClipWhoseScoreIsCached) {
  make_clip("gt", 12, 32, 32, pan(0));
  const auto output = make_clip("out", 10, 32, 32, pan(-2));
  options_.protocol = load_protocol("dove");
  options_.clips = folder_ / "cache";
  options_.checked = CheckedClips::none;
  EXPECT_EQ(scored(output).result.clips[0].error, "");
  options_.checked = CheckedClips::outputs;
  EXPECT_THAT(scored(output).result.clips[0].error, HasSubstr("offset of -2,"));
}

TEST_F(FrameOffset, AFlatClipFitsEveryCrop) {
  make_clip("gt", 1, 32, 32, [](int, int, int y, int x) { return x + y == 0 ? 1 : 0; });
  EXPECT_THAT(warnings(
                  1, [](int, int, int, int) { return 0; }, 24),
              IsEmpty());
}

TEST_F(FrameOffset, IsNotSeenInFramesThatArePairedByNumber) {
  make_clip("gt", 12, 32, 32, pan(0));
  const auto output = make_clip("out", 12, 32, 32, pan(0));
  for (const char* frame : {"0.png", "1.png", "5.png"}) std::filesystem::remove(output / frame);
  EXPECT_THAT(scored(output).result.warnings, IsEmpty());
}

TEST_F(FrameOffset, IsNotSeenInAStillSceneWhoseFirstFramesAreWorse) {
  make_clip("gt", 12, 32, 32, pattern_reference);
  const Paint noisy = pattern_distorted(32, 32);
  const Paint settling = [&](int t, int c, int y, int x) {
    return t < 4 ? noisy(t, c, y, x) : pattern_reference(t, c, y, x);
  };
  EXPECT_THAT(warnings(16, settling), IsEmpty());
}

}  // namespace
}  // namespace oasis::eval
