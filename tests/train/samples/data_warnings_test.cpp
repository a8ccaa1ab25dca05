// Correct datasets that the thumbnail comparison misjudges are still used in full, and the programs
// report what they found.
#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>

#include "../forked_programs.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class DataWarnings : public testing::ForkingTest {
 protected:
  DataWarnings() {
    write_file("c.yaml",
               "output: run\nprecision: fp32\ndegradation: bicubic\nbatch: {global: 2}\n"
               "data: {train: set, frames: 1, width: 64, height: 64, threads: 1}\n"
               "network: {channels: 4, layers: 1}\ntrain: {steps: 1, validation_frames: 1}\n"
               "loss: {lpips: off, warp: off}\noptimizer: {ema: off}\n");
  }

  /// Writes seven frames of one continuous shot, starting at frame 7 * `part`.
  void cut(const std::string& name, int part, const std::string& filter) const {
    make_clip(name, fmt::format("-f lavfi -i color=gray:s=16x12,noise=c0s=100 -frames:v 7 -vf "
                                "'scale=128:96,{},trim=start_frame={},setpts=PTS-STARTPTS'",
                                filter, 7 * part));
  }
  int train(const std::string& options) const {
    return shell_forked("oasis-train --config c.yaml --device cpu " + options);
  }
  int check(const std::string& options) const {
    return shell_forked("oasis-data check --config c.yaml " + options);
  }
};

TEST_F(DataWarnings, ConsecutiveClipsOfOneShotAreAllTrainedOn) {
  for (const int part : {0, 1, 2}) {
    cut(fmt::format("set/00001/000{}/im%d.png", part), part,
        "scale=640:480,scroll=h=0.002,scale=128:96");
  }
  ASSERT_EQ(train(""), 0) << said();
  EXPECT_THAT(said(), HasSubstr("3 clips to train on"));
  EXPECT_THAT(said(), HasSubstr("data.train_lq=set/00001/"));
}

TEST_F(DataWarnings, AFixedCameraKeepsItsClipsAndGetsOneWarningWithALineToPaste) {
  const std::string camera = "noise=alls=4:allf=t";
  for (const int part : {0, 1, 2, 3, 4})
    cut(fmt::format("set/it's \"é\", {}.mkv", part), part, camera);
  cut("val/later.mkv", 5, camera);
  cut("set/elsewhere.mkv", 0, "hflip");
  cut("set/unwanted.mkv", 0, "vflip");
  const std::string options = "--set data.validation=val --set data.exclude=unwanted ";
  ASSERT_EQ(train(options + "--quiet --processes 2"), 0) << said();
  const std::string warning = "look like validation clips, but are trained on: 5", log = said();
  ASSERT_THAT(log, HasSubstr(warning));
  EXPECT_EQ(log.find(warning), log.rfind(warning));
  EXPECT_THAT(log, Not(HasSubstr("4.mkv and val/later.mkv")));
  EXPECT_THAT(read_file("run/report.html"), HasSubstr(warning));

  ASSERT_EQ(check(options), 0) << said();
  EXPECT_THAT(said(), HasSubstr("usable: 6 videos"));
  EXPECT_THAT(said(), HasSubstr("4.mkv and val/later.mkv"));

  const std::string line = log.substr(log.find("--set"));
  ASSERT_EQ(train("--resume " + options + line.substr(0, line.find('\n'))), 0) << said();
  EXPECT_THAT(said(), HasSubstr(": 1 clips to train on"));
  EXPECT_THAT(read_file("run/report.html"), Not(HasSubstr(warning)));
}

TEST_F(DataWarnings, PackedPairsAreNeverChecked) {
  cut("videos/a.mkv", 0, "null");
  ASSERT_EQ(shell_forked("oasis-data pack set --config c.yaml --set data.train=videos --whole"), 0)
      << said();
  // Imitate a degradation so strong that LQ no longer resembles HQ.
  cut("set/lq/seed0/a.mkv", 0, "hflip,scale=32:24");
  ASSERT_EQ(train("--set data.validation=set/hq --set data.validation_lq=set/lq/seed0"), 0)
      << said();
  EXPECT_THAT(said(), Not(HasSubstr("different")));
  EXPECT_EQ(shell_forked("oasis-eval --model bicubic --dataset set --output out --metrics psnr"), 0)
      << said();
  write_file("set/set.json", R"({"clips": "of another tool"})");
  EXPECT_EQ(check(""), 2);
  EXPECT_THAT(said(), HasSubstr("show different content"));
}

}  // namespace
}  // namespace oasis::train
#endif  // OASIS_WITH_MEDIA
