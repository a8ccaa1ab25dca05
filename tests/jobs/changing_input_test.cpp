// Runs oasis-infer on inputs whose format changes midway, and tests what --verify detects.
#include <fmt/format.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "../media/decode/wave_video.h"
#include "support/forked.h"

namespace oasis::jobs {
namespace {

class ChangingInput : public media::WaveVideoTest {
 protected:
  int infer(const std::string& arguments) const {
    return shell(test::forked("oasis-infer --model bicubic --scale 1 --threads 1 ") + arguments);
  }
  void ffmpeg(const std::string& arguments) const {
    ASSERT_EQ(shell(test::forked("ffmpeg -nostdin -v error -y ") + arguments), 0) << said();
  }
  std::string frames_of(const std::string& name) const {
    return run(test::forked("ffmpeg -nostdin -v error -i ") + at(name) +
               " -an -fps_mode passthrough -f framemd5 -");
  }
  void expect_fault(const std::string& arguments, const std::string& words) const {
    EXPECT_EQ(infer(arguments + " --verify"), 1) << arguments;
    EXPECT_NE(said().find(words), std::string::npos) << said();
  }
};

TEST_F(ChangingInput, PartsRangesAndPipesAgreeWithOneRun) {
  make_video("in.ts", {{progressive, 30}, {top_first, 30}, {progressive, 15}}, "", {25, 1});
  ASSERT_EQ(infer("in.ts whole.mkv --codec ffv1"), 0) << said();
  expect_clean(watch(at("whole.mkv"), {}), 3, 0.006);
  EXPECT_EQ(infer("in.ts whole.mkv --verify"), 0) << said();

  for (const char* step : {"--plan 2", "--part 2", "--part 1", "--join"}) {
    ASSERT_EQ(infer(std::string("in.ts parts.mkv --codec ffv1 ") + step), 0) << said();
  }
  EXPECT_EQ(frames_of("parts.mkv"), frames_of("whole.mkv"));

  ffmpeg("-i in.ts -an -c copy silent.ts");
  ASSERT_EQ(infer("- piped.mkv --codec ffv1 < silent.ts"), 0) << said();
  expect_clean(watch(at("piped.mkv"), {}), 3, 0.006);

  // The range covers 25 progressive frames and 10 fields.
  ASSERT_EQ(infer("in.ts range.mkv --frames 5:40"), 0) << said();
  const std::string samples =
      run(test::forked("ffmpeg -nostdin -i ") + at("range.mkv") + " -ar 1000 -f s8 -");
  EXPECT_NEAR(static_cast<double>(samples.size()), 1200, 40);
  EXPECT_EQ(infer("in.ts range.mkv --frames 5:40 --verify"), 0) << said();
}

TEST_F(ChangingInput, AGrowingVideoIsUpscaledFromItsLargestSize) {
  ffmpeg("-f lavfi -i testsrc2=s=48x32:d=0.2 -c:v libx264 small.ts");
  ffmpeg("-f lavfi -i testsrc2=s=96x64:d=0.4 -c:v libx264 large.ts");
  ASSERT_EQ(shell("cat small.ts large.ts > in.ts"), 0);
  ASSERT_EQ(infer("in.ts out.mkv"), 0) << said();
  EXPECT_EQ(probe(at("out.mkv"), "stream=width,height"), "96,64\n");
  EXPECT_EQ(infer("in.ts out.mkv --verify"), 0) << said();
}

/// An earlier release applied one filter chain to the whole video. The remaining parts of its job
/// must use the same chain, so that their frames and time base match.
TEST_F(ChangingInput, AJobOfAnEarlierReleaseKeepsItsFilters) {
  make_video("in.mkv", {{hard_pulldown, 40}, {soft_pulldown, 20}});
  const std::string chain =
      " --filter fieldmatch=combmatch=full,bwdif=mode=send_frame:deint=interlaced,decimate";
  ASSERT_EQ(infer("in.mkv whole.mkv --codec ffv1" + chain), 0) << said();
  ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --plan 2" + chain), 0) << said();
  ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --part 1" + chain), 0) << said();
  const std::string path = at("out.mkv.part.d/journal.json");
  auto journal = nlohmann::json::parse(std::ifstream(path));
  ASSERT_EQ(journal["settled"].erase("reader"), 1u);
  std::ofstream(path) << journal;
  ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --part 2"), 0) << said();
  ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --join"), 0) << said();
  EXPECT_EQ(frames_of("out.mkv"), frames_of("whole.mkv"));
}

TEST_F(ChangingInput, VerifyFindsAudioThatIsOutOfSyncOrBroken) {
  ffmpeg("-f lavfi -i testsrc2=s=32x32:d=3 -f lavfi -i sine=d=3 -c:v libx264 -c:a flac in.mkv");
  ASSERT_EQ(infer("in.mkv out.mkv"), 0) << said();
  ASSERT_EQ(infer("in.mkv out.mkv --verify"), 0) << said();
  ffmpeg("-itsoffset 2 -i out.mkv -i out.mkv -map 0:v -map 1:a -c copy early.mkv");
  expect_fault("in.mkv early.mkv", "2.00 s ahead of the video");
  ffmpeg("-i out.mkv -itsoffset 0.08 -i out.mkv -map 0:v -map 1:a -c copy late.mkv");
  expect_fault("in.mkv late.mkv", "0.08 s behind the video");
  ffmpeg("-i out.mkv -c copy -bsf:a \"noise=amount='if(gt(n,10),2,0)'\" broken.mkv");
  expect_fault("in.mkv broken.mkv", "decode");
  ffmpeg("-i out.mkv -c copy -bsf:a \"noise=drop='between(n,10,20)'\" holes.mkv");
  expect_fault("in.mkv holes.mkv", "decodes to only");

  ASSERT_EQ(infer("in.mkv part.mkv --time 1-2"), 0) << said();
  EXPECT_EQ(infer("in.mkv part.mkv --time 1-2 --verify"), 0) << said();
  ffmpeg("-itsoffset 0.5 -i part.mkv -i part.mkv -map 0:v -map 1:a -c copy moved.mkv");
  expect_fault("in.mkv moved.mkv --time 1-2", "out of sync");
}

TEST_F(ChangingInput, VerifyFindsAWrongDuration) {
  ffmpeg("-f lavfi -i mandelbrot=s=32x32:r=10 -frames:v 4 -final_delay 300 in.gif");
  ASSERT_EQ(infer("in.gif out.mp4"), 0) << said();
  EXPECT_EQ(infer("in.gif out.mp4 --verify"), 0) << said();
  ffmpeg("-f lavfi -i mandelbrot=s=32x32:r=10 -frames:v 4 short.mp4");
  expect_fault("in.gif short.mp4", "duration is 0.40 s instead of 3.30 s");
}

}  // namespace
}  // namespace oasis::jobs
