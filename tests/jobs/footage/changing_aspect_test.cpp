// Recordings that switch between 4:3 and 16:9.
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>

#include "footage_fixture.h"

namespace oasis::jobs {
namespace {

class ChangingAspect : public FootageTest {
 protected:
  /// Writes 0.4 s of 4:3 video followed by 0.8 s of 16:9 video.
  void make_recording(const std::string& name, const std::string& options) const {
    make_clip("a", "-f lavfi -i testsrc2=s=90x72:d=0.4 -aspect 4:3 " + options);
    make_clip("b", "-f lavfi -i testsrc2=s=90x72:d=0.8 -aspect 16:9 " + options);
    ASSERT_EQ(shell("cat a b > " + name), 0);
  }

  void expect_aspect(const std::string& in, const std::string& options, const std::string& aspect,
                     int warnings) const {
    SCOPED_TRACE(in + " " + options);
    ASSERT_EQ(infer(in + " out.mkv --overwrite --codec ffv1 --fit 128x72 " + options), 0) << said();
    EXPECT_EQ(times_said("the aspect ratio changes"), warnings) << said();
    EXPECT_EQ(stream_entry("out.mkv", "display_aspect_ratio"), aspect);
  }
};

TEST_F(ChangingAspect, MostSelectedFramesDecide) {
  make_recording("in.ts", "-c:v mpeg2video -f mpegts");
  expect_aspect("in.ts", "", "16:9", 1);
  expect_aspect("in.ts", "--time 0.6-", "16:9", 0);
  expect_aspect("in.ts", "--frames 0:8", "4:3", 0);
  expect_aspect("in.ts", "--frames 0:13", "4:3", 1);
  expect_aspect("in.ts", "--filter scale=iw*sar:ih", "16:9", 1);
}

TEST_F(ChangingAspect, InEveryCodecAndContainer) {
  for (const char* codec :
       {"mpeg4", "libx265 -preset ultrafast -x265-params log-level=none", "libx264"}) {
    SCOPED_TRACE(codec);
    make_recording("in.ts", fmt::format("-c:v {} -f mpegts", codec));
    expect_aspect("in.ts", "", "16:9", 1);
  }
  for (const char* name : {"in.mkv", "in.mp4"}) {
    make_clip(name, "-i in.ts -c copy");
    expect_aspect(name, "", "16:9", 1);
  }
  make_recording("in.dv", "-s 720x576 -pix_fmt yuv420p -f dv");
  expect_aspect("in.dv", "--frames 9:12 --deinterlace off --prescale", "16:9", 1);
}

TEST_F(ChangingAspect, ARatioThatTheContainerOverridesStays) {
  make_recording("in.ts", "-c:v libx264 -f mpegts");
  make_clip("in.mkv", "-i in.ts -c copy -aspect 1:1");
  expect_aspect("in.mkv", "", "1:1", 1);
}

TEST_F(ChangingAspect, APipeGetsAWarning) {
  make_recording("in.ts", "-c:v mpeg2video -f mpegts");
  expect_aspect("-", "< in.ts", "4:3", 1);
}

TEST_F(ChangingAspect, AJobOfAnEarlierReleaseKeepsItsRatio) {
  make_recording("in.ts", "-c:v mpeg2video -f mpegts");
  const std::string job = "in.ts out.mkv --fit 128x72 ";
  ASSERT_EQ(infer(job + "--plan 1"), 0) << said();
  auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
  journal["settled"]["reader"] = "2";
  journal["work"].at("output size") = "96x72";
  write_file("out.mkv.part.d/journal.json", journal.dump());
  ASSERT_EQ(infer(job + "--part 1"), 0) << said();
  EXPECT_EQ(times_said("the aspect ratio changes"), 1) << said();
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  EXPECT_EQ(stream_entry("out.mkv", "display_aspect_ratio"), "4:3");
}

}  // namespace
}  // namespace oasis::jobs
