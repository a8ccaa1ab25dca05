// The helper process of the iqa: metrics, with a stand-in for pyiqa. tests/python/test_pyiqa.py
// runs the real one.
#include <csignal>
#include <fstream>

#include "eval_shell.h"
#include "support/waiting.h"

namespace oasis::eval {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class IqaHelper : public EvalShell {
 protected:
  IqaHelper() {
    pattern("lq/a.mp4", "32x32", 2);
    pattern("lq/b.mp4", "48x32", 2);
  }
  const std::string stand_in_ = "PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=" +
                                test::shell_word(test::source_dir() + "/tests/eval/iqa_stand_in");
  const std::string both_ = "lq lq --metrics psnr,iqa:paired";
};

TEST_F(IqaHelper, ScoresTheCroppedFramesAndCachesThemByVersion) {
  write_file("json.py", "raise SystemExit('imported from the working directory')");
  const std::string arguments = both_ + ",iqa:blind --border 2 --csv r.csv";
  ASSERT_EQ(run(arguments, stand_in_), 0) << said();
  EXPECT_THAT(said(), testing::AllOf(HasSubstr("iqa:paired -"), HasSubstr(" 36.0000\n"),
                                     Not(HasSubstr("pyiqa prints"))));
  EXPECT_THAT(read_file("r.csv"), HasSubstr("mean,,,,inf,40,36,"));
  ASSERT_EQ(run(arguments, stand_in_), 0);
  EXPECT_THAT(said(), HasSubstr("already done"));
  ASSERT_EQ(run(arguments, stand_in_ + " PYIQA_VERSION=2.0"), 0);
  EXPECT_THAT(said(), Not(HasSubstr("already done")));
  EXPECT_EQ(results()["versions"]["pyiqa"], "2.0");
}

TEST_F(IqaHelper, RefusesBeforeUpscaling) {
  const std::string arguments = "--model bicubic --dataset . --output up --metrics psnr,iqa:";
  for (const auto& [name, reason] :
       {std::pair("fid", "whole sets"),
        {"inception_score", "whole sets"},
        {"fgresq_pair", "no single score"},
        {"clipiqa", "pip install pyiqa 'setuptools<82' icecream"},
        {"other", "no such metric"},
        {"downloads", "--download-weights"},
        {"downloads --download-weights --offline", "without --offline"}}) {
    EXPECT_EQ(run(arguments + name, stand_in_), 2) << name;
    EXPECT_THAT(said(), HasSubstr(reason));
  }
  EXPECT_EQ(run(arguments + "blind", stand_in_ + " FAULT=missing"), 2);
  EXPECT_THAT(said(), HasSubstr("virtual environment, run pip install pyiqa"));
  EXPECT_EQ(run(arguments + "blind", stand_in_ + " FAULT=python3.7"), 2);
  EXPECT_THAT(said(), HasSubstr("older than Python 3.8"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "up"));
  EXPECT_EQ(run(arguments + "downloads --download-weights", stand_in_), 0) << said();
}

TEST_F(IqaHelper, RunsInThePythonOfPipsLauncherAndNamesIt) {
  ASSERT_EQ(shell("python3 -m venv --without-pip 'an env'"), 0) << said();
  const std::string python = test::shell_word(folder_ / "an env/bin/python");
  EXPECT_EQ(run(both_, stand_in_ + " FAULT=missing OASIS_LAUNCHER_PYTHON=" + python), 2);
  EXPECT_THAT(said(), HasSubstr("run " + python + " -m pip install pyiqa"));
}

TEST_F(IqaHelper, OnlyItsMetricsNeedPython) {
  const std::string no_python = "PATH=" + test::shell_word(test::bin_dir());
  EXPECT_EQ(run("lq lq --metrics all", no_python), 1) << "some metrics have no weights";
  EXPECT_THAT(results()["means"].dump(), HasSubstr("psnr_rgb"));
  EXPECT_THAT(said(), testing::Not(HasSubstr("iqa:")));
  EXPECT_EQ(run(both_, no_python), 2);
  EXPECT_THAT(said(), HasSubstr("cannot start python3"));
}

TEST_F(IqaHelper, AFailureCostsOneScoreAndIsNotCached) {
  for (const auto& [fault, code] : {std::pair("death", 1),
                                    {"memory", 4},
                                    {"workspace", 4},
                                    {"engine", 1},
                                    {"error", 1},
                                    {"nan", 1}}) {
    ASSERT_EQ(run(both_, stand_in_ + " FAULT=" + fault), code) << said();
    EXPECT_THAT(said(), HasSubstr("error: a: iqa:paired not computed"));
    EXPECT_EQ(results()["clips"][0]["scores"].dump(), R"({"psnr_rgb":"inf"})");
    EXPECT_EQ(results()["clips"][1]["scores"]["iqa:paired"], 48);
    EXPECT_EQ(results()["mean_clips"].dump(), R"({"iqa:paired":1,"psnr_rgb":2})");
    EXPECT_THAT(said(), testing::ContainsRegex("mean of 2 +inf +48.0000 \\(of 1\\)\n"));
  }
  ASSERT_EQ(run(both_, stand_in_), 0) << said();
  EXPECT_EQ(results()["means"]["iqa:paired"], 40);
}

TEST_F(IqaHelper, ASignalDuringAMetricEndsBothProcessesAndCachesNothing) {
  for (const auto& [signal, status] : {std::pair(SIGINT, 130), {SIGKILL, -SIGKILL}}) {
    std::filesystem::remove(folder_ / "pid");
    const pid_t program = test::start_shell(
        fmt::format("exec env {} FAULT=hang {} --quiet --frames 0:1", stand_in_, command(both_)),
        folder_);
    ASSERT_TRUE(test::eventually([&] { return std::filesystem::exists(folder_ / "pid"); }));
    EXPECT_EQ(test::exit_status_after(signal, program), status);
    // A process that has ended has no command line, even if nobody has reaped it.
    EXPECT_TRUE(test::eventually(
        [&] { return std::ifstream("/proc/" + read_file("pid") + "/cmdline").peek() == EOF; }));
    EXPECT_FALSE(std::filesystem::exists(folder_ / "r.json.clips"));
  }
}

TEST_F(IqaHelper, RunsUnderPython38AndKnowsThatDmmIsADistance) {
  ASSERT_EQ(run("lq --metrics iqa:dmm", stand_in_ + " FAULT=python3.8"), 0) << said();
  EXPECT_EQ(results()["metrics"][0]["higher_is_better"], false);
}

TEST_F(IqaHelper, AFlatFrameIsLeftOutAndCounted) {
  // The small box stands for a logo.
  pattern("fade.mp4", "48x32", 3, "fade=in:0:2,drawbox=8:4:6:6:white:fill");
  pattern("black.mp4", "48x32", 2, "drawbox=c=black:t=fill");
  for (const std::string fault : {" FLAT=nan", " FLAT=error"}) {
    ASSERT_EQ(run("fade.mp4 --fresh --metrics iqa:blind", stand_in_ + fault), 0) << said();
    EXPECT_THAT(said(), HasSubstr("note: fade: iqa:blind cannot score 1 of 3 frames"));
    EXPECT_EQ(results()["clips"][0]["per_frame"]["iqa:blind"].dump(), R"(["nan",48.0,48.0])");
    EXPECT_EQ(results()["means"]["iqa:blind"], 48);
  }
  ASSERT_EQ(run("black.mp4 --metrics edges,iqa:blind", stand_in_ + " FLAT=error"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("the clip has no score"));
  EXPECT_FALSE(results()["clips"][0]["scores"].contains("iqa:blind"));
  for (const auto& [fault, code] : {std::pair("memory", 4), {"gpu", 1}, {"death", 1}}) {
    EXPECT_EQ(run("fade.mp4 --fresh --metrics iqa:blind", stand_in_ + " FLAT=" + fault), code);
  }
}

}  // namespace
}  // namespace oasis::eval
