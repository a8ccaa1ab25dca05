// Video that switches between progressive frames, pulldown and interlacing.
#include <algorithm>

#include "wave_video.h"

namespace oasis::media {
namespace {

class DeinterlacerTest : public WaveVideoTest {
 protected:
  static constexpr double kNtscFrame = 1001.0 / 30000;
  /// An incomplete cycle of pulldown before a cut may keep its repeated frame.
  static constexpr double kFilmError = 0.045;
  static constexpr double kVideoError = 0.006;
  static constexpr double kFieldError = 0.02;

  static double count(const std::vector<Shown>& shown) { return static_cast<double>(shown.size()); }
};

TEST_F(DeinterlacerTest, MixedPulldownGivesEveryFilmFrameOnce) {
  const std::vector<Section> hard_first = {
      {hard_pulldown, 60}, {soft_pulldown, 30}, {hard_pulldown, 60}};
  const std::vector<Section> soft_first = {
      {soft_pulldown, 90}, {hard_pulldown, 30}, {soft_pulldown, 30}};
  for (const auto& sections : {hard_first, soft_first}) {
    for (const char* name : {"in.mkv", "in.vob", "in.ts"}) {
      SCOPED_TRACE(fmt::format("{} starting with {} frames", name, sections.front().frames));
      const std::string in = make_video(name, sections);
      const auto shown = watch(in, automatically());
      expect_clean(shown, 150 * kNtscFrame, kFilmError);
      EXPECT_EQ(shown.size(), 120u);
    }
  }
}

TEST_F(DeinterlacerTest, OneCycleOfSoftPulldownBetweenFieldsIsNotDeinterlaced) {
  const std::string in =
      make_video("in.ts", {{top_first, 15}, {soft_pulldown, 5}, {top_first, 15}});
  EXPECT_EQ(watch(in, automatically()).size(), 64u);
}

TEST_F(DeinterlacerTest, GapsStayGaps) {
  const std::string drop = "-bsf:v \"noise=drop='between(n,24,35)+between(n,60,83)'\"";
  for (const Structure structure : {hard_pulldown, top_first}) {
    SCOPED_TRACE(structure);
    const auto shown = watch(make_video("in.mkv", {{structure, 120}}, drop), automatically());
    expect_clean(shown, 120 * kNtscFrame, structure == top_first ? kVideoError : kFilmError);
    EXPECT_NEAR(count(shown), structure == top_first ? 168 : 68, 1);
  }
}

TEST_F(DeinterlacerTest, InterlacingAfterAProgressiveOpening) {
  const std::vector<Section> sections = {
      {progressive, 9}, {bottom_first, 40}, {progressive, 12}, {top_first, 30}};
  for (const char* name : {"in.mkv", "in.mpg", "in.mp4"}) {
    SCOPED_TRACE(name);
    const std::string in = make_video(name, sections, "", {25, 1});
    const auto shown = watch(in, automatically());
    expect_clean(shown, 91 / 25.0, kVideoError);
    EXPECT_EQ(shown.size(), 161u);
    EXPECT_NEAR(VideoReader::open(in, automatically())->info().frame_rate.value(), 50, 0.1);
  }
}

TEST_F(DeinterlacerTest, InterlacingLateInH264) {
  const std::string in =
      make_video("in.mp4", {{progressive, 500}, {top_first, 20}}, "", {25, 1}, "libx264");
  const auto shown = watch(in, automatically());
  expect_clean(shown, 520 / 25.0, kVideoError);
  EXPECT_EQ(shown.size(), 540u);
  EXPECT_NEAR(VideoReader::open(in, automatically())->info().frame_rate.value(), 25, 0.1);
}

/// Broadcasts flag all frames alike, whether their content is interlaced or not.
TEST_F(DeinterlacerTest, ContentCountsWhereTheFlagsStayTheSame) {
  const struct {
    std::vector<Section> sections;
    double frames, error;
  } cases[] = {
      {{{progressive, 30, 1}, {top_first, 120}}, 270, kFieldError},
      {{{progressive, 130, 1}, {top_first, 20}}, 170, kFieldError},
      {{{top_first, 90}, {bottom_first, 60, 1}}, 300, kFieldError},
      {{{hard_pulldown, 110}, {top_first, 40}}, 168, kFilmError},
      {{{top_first, 60}, {hard_pulldown, 40}, {top_first, 50}}, 252, kFilmError},
  };
  for (const auto& test : cases) {
    SCOPED_TRACE(test.frames);
    const auto shown = watch(make_video("in.ts", test.sections), automatically());
    expect_clean(shown, 150 * kNtscFrame, test.error);
    EXPECT_NEAR(count(shown), test.frames, 6);
    if (test.error == kFilmError) continue;
    // Only the frames at the transition may be off by one field.
    const auto is_off = [](const Shown& frame) { return frame.error > kVideoError; };
    EXPECT_LE(std::ranges::count_if(shown, is_off), 4);
  }
}

TEST_F(DeinterlacerTest, ProgressiveVideoIsUntouched) {
  const std::string in = make_video("in.mkv", {{progressive, 20}, {soft_pulldown, 20}});
  const auto plain = VideoReader::open(in), automatic = VideoReader::open(in, automatically());
  EXPECT_EQ(automatic->info().filters, "");
  EXPECT_EQ(automatic->info().time_base, plain->info().time_base);
  Frame expected, frame;
  while (plain->next(expected)) {
    ASSERT_TRUE(automatic->next(frame));
    EXPECT_TRUE(frame.pts == expected.pts && frame.duration == expected.duration &&
                frame.rgb == expected.rgb);
  }
  EXPECT_FALSE(automatic->next(frame));
}

TEST_F(DeinterlacerTest, LateInterlacingIsReportedWhenItIsLeftAlone) {
  const auto reader = VideoReader::open(make_video("in.mkv", {{progressive, 30}, {top_first, 5}}));
  for (Frame frame; reader->skip(frame);) {
  }
  ASSERT_EQ(reader->warnings().size(), 1u);
  EXPECT_NE(reader->warnings()[0].find("interlaced"), std::string::npos);
}

}  // namespace
}  // namespace oasis::media
