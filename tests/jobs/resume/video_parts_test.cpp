#include "jobs/resume/video_parts.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/waiting.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

/// Returns the boundaries of the parts of a 100-frame video whose scenes begin at `cuts`.
std::vector<std::int64_t> divided(const std::vector<int>& cuts, int count, bool anywhere) {
  int number = 0, scene = 0;
  const auto next = [&](media::Frame& frame) {
    if (number == 100) return false;
    if (std::find(cuts.begin(), cuts.end(), number) != cuts.end()) ++scene;
    frame.resize(32, 18);
    std::fill(frame.rgb.begin(), frame.rgb.end(), scene % 2 == 0 ? 0.1F : 0.9F);
    ++number;
    return true;
  };
  return divide_video(media::rgb_source(next), {}, count, anywhere);
}

TEST(VideoParts, BeginAtCutsWhereThereAreAny) {
  using Bounds = std::vector<std::int64_t>;
  EXPECT_EQ(divided({20, 45, 80}, 2, true), (Bounds{0, 45, 100}));
  EXPECT_EQ(divided({20, 45, 80}, 4, false), (Bounds{0, 20, 45, 80, 100}));
  EXPECT_EQ(divided({10}, 2, true), (Bounds{0, 50, 100}));
  EXPECT_EQ(divided({10}, 3, false), (Bounds{0, 10, 100}));
  EXPECT_EQ(divided({}, 3, false), (Bounds{0, 100}));
}

class FilmProgram : public test::FolderTest {
 protected:
  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-infer ") + arguments);
  }

  /// Returns the hashes and timestamps of all streams in a file.
  std::string content(const std::string& name) const {
    EXPECT_EQ(
        shell(test::forked("ffmpeg -v error -i ") + name + " -map 0 -c:s copy -f framehash -"), 0);
    return said();
  }
};

TEST_F(FilmProgram, PartsGiveTheFilmOfOneRun) {
  write_file("a.srt", "1\n00:00:00,500 --> 00:00:01,500\nHello\n");
  make_clip("film.mkv",
            "-f lavfi -i 'testsrc=s=32x24:d=0.8[a];color=white:s=32x24:d=1[b];"
            "testsrc2=s=32x24:d=0.72[c];[a][b][c]concat=3' -f lavfi -i sine=d=2.5 -i a.srt "
            "-pix_fmt yuv420p");
  const std::string options = " --model bicubic --threads 1 --codec ffv1 --part-frames 8";
  ASSERT_EQ(run("film.mkv whole.mkv" + options), 0) << said();
  EXPECT_EQ(run("film.mkv large.mkv --part 1" + options), 2) << "nothing is planned";
  ASSERT_EQ(run("film.mkv large.mkv --plan 3" + options + " --json plan.json"), 0) << said();
  EXPECT_NE(said().find("3 parts"), std::string::npos) << said();
  EXPECT_EQ(shell("grep '\"parts\": 3' plan.json"), 0);
  EXPECT_EQ(run("film.mkv large.mkv --part 4" + options), 2);
  EXPECT_EQ(run("film.mkv large.mkv --resume" + options), 2);
  ASSERT_EQ(run("film.mkv large.mkv --part 3" + options), 0) << said();
  EXPECT_EQ(run("film.mkv large.mkv --join" + options), 1);
  EXPECT_NE(said().find("not finished: 1 2"), std::string::npos) << said();
  // Run two parts concurrently.
  const std::string part = test::forked("oasis-infer film.mkv large.mkv") + options + " --part ";
  ASSERT_EQ(shell("( " + part + "1 & " + part + "2 && wait $! )"), 0) << said();
  ASSERT_EQ(run("film.mkv large.mkv --join" + options), 0) << said();
  EXPECT_EQ(content("large.mkv"), content("whole.mkv"));
  EXPECT_EQ(run("film.mkv large.mkv --verify"), 0) << said();
  EXPECT_FALSE(fs::exists(folder_ / "large.mkv.part.d"));
}

TEST_F(FilmProgram, AFilmOfOneFrameIsOnePart) {
  make_clip("film.mkv", "-f lavfi -i testsrc=s=32x24 -frames:v 1");
  const std::string options = " --model bicubic --codec ffv1";
  for (const char* step : {" --plan 3", " --part 1", " --join"}) {
    ASSERT_EQ(run("film.mkv large.mkv" + options + step), 0) << said();
  }
  EXPECT_EQ(run("film.mkv large.mkv --verify"), 0) << said();
}

TEST_F(FilmProgram, AKilledPartGoesOnInTheMiddleOfAScene) {
  make_clip("film.mkv", "-f lavfi -i testsrc=s=16x16,noise=alls=20:allf=t -frames:v 36 -c:v ffv1");
  const std::string options =
      " --model oasis-tiny --precision fp32 --threads 1 --codec ffv1 --part-frames 4 --chunk 9 "
      "--overlap 3";
  ASSERT_EQ(run("film.mkv whole.mkv" + options), 0) << said();
  ASSERT_EQ(run("film.mkv large.mkv --plan 2" + options), 0) << said();
  ASSERT_EQ(run("film.mkv large.mkv --part 1" + options), 0) << said();
  const pid_t child = test::start_stepping(
      "exec oasis-infer film.mkv large.mkv --quiet --part 2" + options, folder_);
  ASSERT_TRUE(test::step_until_exists(child, folder_ / "large.mkv.part.d/part-2/000002.packets"));
  ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
  EXPECT_EQ(run("film.mkv large.mkv --join" + options), 1);
  ASSERT_EQ(run("film.mkv large.mkv --part 2" + options), 0) << said();
  ASSERT_EQ(run("film.mkv large.mkv --join" + options), 0) << said();
  EXPECT_EQ(content("large.mkv"), content("whole.mkv"));
}

TEST_F(FilmProgram, DevicesMakeTheFilmOfOne) {
  make_clip("film.mkv",
            "-f lavfi -i 'testsrc=s=32x24:d=0.6[a];color=white:s=32x24:d=0.2[b];"
            "testsrc2=s=32x24:d=0.4[c];[a][b][c]concat=3' -pix_fmt yuv420p");
  write_file("in/1.mkv", read_file("film.mkv"));
  make_clip("in/2.png", "-i film.mkv -frames:v 1");
  const std::string options = " --codec ffv1 --precision fp32 --threads 2 --part-frames 8";
  for (const std::string& model : {" --model " + test::compat_dir() + "/ec361b7/models/compact",
                                   std::string(" --model bicubic")}) {
    ASSERT_EQ(run(fmt::format("film.mkv one.mkv --overwrite --device cpu{}{}", model, options)), 0)
        << said();
    ASSERT_EQ(run(fmt::format("film.mkv two.mkv --overwrite --devices cpu,cpu --json two.json{}{}",
                              model, options)),
              0)
        << said();
    EXPECT_EQ(shell("grep '\"device\": \"cpu,cpu\"' two.json"), 0);
    EXPECT_EQ(content("two.mkv"), content("one.mkv"));
  }
  const std::string two = " --devices cpu,cpu --model bicubic" + options;
  ASSERT_EQ(run("film.mkv resumed.mkv --resume" + two), 0) << said();
  EXPECT_EQ(content("resumed.mkv"), content("one.mkv"));
  for (const char* step : {" --plan 2", " --part 1", " --part 2", " --join"}) {
    ASSERT_EQ(run("film.mkv joined.mkv" + two + step), 0) << said();
  }
  EXPECT_EQ(content("joined.mkv"), content("one.mkv"));
  ASSERT_EQ(run("in out" + two), 0) << said();
  EXPECT_EQ(content("out/1.mkv"), content("one.mkv"));
  EXPECT_TRUE(fs::exists(folder_ / "out/2.png"));
  EXPECT_EQ(run("film.mkv no.mkv --model bicubic --devices cpu,99"), 2);
  EXPECT_NE(said().find("\"99\" is not available"), std::string::npos) << said();
  EXPECT_EQ(run("film.mkv no.mkv --model bicubic --devices cpu,cpu --device cpu"), 2);
}

}  // namespace
}  // namespace oasis::jobs
