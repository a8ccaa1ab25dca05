// Repeated frames through oasis-infer, with a bundled model.
#include <gtest/gtest.h>

#include <cstddef>
#include <sstream>
#include <string>
#include <vector>

#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::jobs {
namespace {

/// The input has three frames, which are shown 3, 22 and 2 times.
class StandingSlides : public test::FolderTest {
 protected:
  StandingSlides() {
    make_clip("in.mkv",
              R"(-f lavfi -i smptebars=size=32x24 -frames:v 27 -c:v ffv1 -vf )"
              R"('drawbox=4:4:4:4:red:enable=gte(n\,3),drawbox=16:4:4:4:red:enable=gte(n\,25)')");
  }

  int upscale(const std::string& arguments) const {
    return shell(
        test::forked("oasis-infer --offline --threads 1 --precision fp32 --codec ffv1 in.mkv ") +
        arguments);
  }

  std::vector<std::string> frame_hashes(const std::string& video) const {
    EXPECT_EQ(shell(test::forked("ffmpeg -v error -i ") + video + " -f framemd5 -"), 0) << said();
    std::vector<std::string> hashes;
    std::istringstream lines(said());
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with('#')) hashes.push_back(line.substr(line.rfind(' ')));
    }
    return hashes;
  }

  /// The lengths of the runs of identical frames.
  std::vector<int> runs_in(const std::string& video) const {
    const std::vector<std::string> hashes = frame_hashes(video);
    std::vector<int> runs;
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      if (i == 0 || hashes[i] != hashes[i - 1]) runs.push_back(0);
      ++runs.back();
    }
    return runs;
  }
};

TEST_F(StandingSlides, StandInTheOutputUnlessReuseIsOff) {
  const std::vector<int> runs = {3, 22, 2};
  ASSERT_EQ(runs_in("in.mkv"), runs);
  for (const std::string options :
       {"--model oasis-small", "--model oasis-tiny --scale 3 --strength 0.5 --color-fix wavelet",
        "--model oasis-small+oasis-student"}) {
    ASSERT_EQ(upscale("out.mkv --overwrite " + options), 0) << said();
    EXPECT_EQ(runs_in("out.mkv"), runs) << options;
  }
  ASSERT_EQ(upscale("separate.mkv --model oasis-small --no-reuse"), 0) << said();
  EXPECT_GT(runs_in("separate.mkv").size(), 20U);
}

TEST_F(StandingSlides, AreTheSameInPartsAndOnSeveralDevices) {
  ASSERT_EQ(upscale("whole.mkv --model oasis-small"), 0) << said();
  // The third part starts at frame 18, two chunks after the frame that it repeats.
  for (const std::string step : {"--plan 3", "--part 3", "--part 1", "--part 2", "--join"}) {
    ASSERT_EQ(upscale("parts.mkv --model oasis-small " + step), 0) << said();
    EXPECT_EQ(said().find("warning"), std::string::npos) << said();
    if (step == "--part 3") {
      EXPECT_NE(said().find("starting at 18"), std::string::npos) << said();
    }
  }
  EXPECT_EQ(frame_hashes("parts.mkv"), frame_hashes("whole.mkv"));
  ASSERT_EQ(upscale("two.mkv --model oasis-small --devices cpu,cpu"), 0) << said();
  EXPECT_EQ(frame_hashes("two.mkv"), frame_hashes("whole.mkv"));
}

TEST_F(StandingSlides, AreTheSameWhenAStabilisedChainResumes) {
  const std::string options = " --model oasis-small+oasis-student --resume --part-frames 6";
  const std::string job = "out.mkv" + options;
  ASSERT_EQ(upscale("whole.mkv" + options), 0) << said();
  // A part that has not been joined leaves its segments and the stabiliser's states on disk.
  for (const std::string step : {" --plan 1", " --part 1"}) {
    ASSERT_EQ(upscale(job + step), 0) << said();
  }
  ASSERT_EQ(shell("cd out.mkv.part.d/part-1 && rm whole 000004.packets 000005.packets"), 0)
      << said();
  ASSERT_EQ(upscale(job + " --part 1"), 0) << said();
  EXPECT_NE(said().find("starting at 18"), std::string::npos) << said();
  ASSERT_EQ(upscale(job + " --join"), 0) << said();
  EXPECT_EQ(frame_hashes("out.mkv"), frame_hashes("whole.mkv"));
}

}  // namespace
}  // namespace oasis::jobs
