// Tests --time on videos whose frames stay on screen for a long time.
#include <nlohmann/json.hpp>
#include <string>

#include "footage_fixture.h"

namespace oasis::jobs {
namespace {

class TimeRange : public FootageTest {
 protected:
  void expect_seconds(const std::string& in, const std::string& time, double seconds,
                      int frames) const {
    SCOPED_TRACE(in + " --time " + time);
    const std::string arguments = in + " out.mp4 --scale 1 --overwrite --time " + time;
    ASSERT_EQ(infer(arguments), 0) << said();
    EXPECT_EQ(frame_count("out.mp4"), frames);
    EXPECT_NEAR(std::stod(stream_entry("out.mp4", "duration")), seconds, 0.01);
    // A packet of this audio lasts 0.128 s.
    EXPECT_NEAR(std::stod(stream_entry("out.mp4", "duration", "a")), seconds, 0.15);
    EXPECT_EQ(infer(arguments + " --verify"), 0) << said();
  }
};

TEST_F(TimeRange, AStandingFrameFillsItsPartOfTheRange) {
  make_screen_recording("in.mp4");
  expect_seconds("in.mp4", "3-10", 7, 21);
  expect_seconds("in.mp4", "3-6", 3, 1);
  expect_seconds("in.mp4", "0.5-5", 4.5, 5);
  make_clip("in.mkv", "-i in.mp4 -c copy -avoid_negative_ts disabled");
  expect_seconds("in.mkv", "3-6", 3, 1);
}

TEST_F(TimeRange, ItStartsWithTheFrameOnScreen) {
  make_screen_recording("in.mp4");
  ASSERT_EQ(infer("in.mp4 whole.mkv --scale 1 --codec ffv1"), 0) << said();
  ASSERT_EQ(infer("in.mp4 part.mkv --scale 1 --codec ffv1 --time 3-"), 0) << said();
  EXPECT_EQ(frame_hashes("part.mkv"), frame_hashes("whole.mkv", "-vf trim=start_frame=9"));

  ASSERT_EQ(infer("in.mp4 late.mkv --scale 1 --time 8-10"), 0) << said();
  EXPECT_EQ(infer("in.mp4 late.mkv --time 3-10 --verify"), 1) << said();
}

TEST_F(TimeRange, TheLastFrameStaysWhileTheAudioPlays) {
  make_clip("in.mp4", "-f lavfi -i testsrc2=s=64x48:r=10:d=1 -f lavfi -i sine=r=8000:d=6");
  expect_seconds("in.mp4", "2-5", 3, 1);
  EXPECT_EQ(infer("in.mp4 beyond.mp4 --time 7-8"), 3);
}

TEST_F(TimeRange, AConstantFrameRateStaysConstant) {
  make_clip("in.mp4", "-f lavfi -i testsrc2=s=64x48:r=30000/1001:d=2");
  ASSERT_EQ(infer("in.mp4 out.mp4 --scale 1 --time 0.51-1.51"), 0) << said();
  EXPECT_EQ(stream_entry("out.mp4", "avg_frame_rate"), "30000/1001");
  EXPECT_EQ(frame_count("out.mp4"), 30);
}

TEST_F(TimeRange, AJobOfAnEarlierReleaseKeepsItsFrames) {
  make_screen_recording("in.mp4");
  const std::string job = "in.mp4 out.mkv --scale 1 --time 3-10 ";
  ASSERT_EQ(infer(job + "--plan 1"), 0) << said();
  auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
  journal["settled"]["reader"] = "2";
  journal["settled"].at("film parts") = "0 20";
  write_file("out.mkv.part.d/journal.json", journal.dump());
  ASSERT_EQ(infer(job + "--part 1"), 0) << said();
  EXPECT_THAT(said(), testing::HasSubstr("an earlier version began this job"));
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  ASSERT_EQ(infer("in.mp4 late.mkv --scale 1 --time 8-10 --resume"), 0) << said();
  EXPECT_EQ(frame_hashes("out.mkv"), frame_hashes("late.mkv"));
}

}  // namespace
}  // namespace oasis::jobs
