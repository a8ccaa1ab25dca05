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
        {"other", "no such metric"},
        {"downloads", "--download-weights"},
        {"downloads --download-weights --offline", "without --offline"}}) {
    EXPECT_EQ(run(arguments + name, stand_in_), 2) << name;
    EXPECT_THAT(said(), HasSubstr(reason));
  }
  EXPECT_EQ(run(arguments + "blind", stand_in_ + " FAULT=missing"), 2);
  EXPECT_THAT(said(), HasSubstr("pip install pyiqa"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "up"));
  EXPECT_EQ(run(arguments + "downloads --download-weights", stand_in_), 0) << said();
}

TEST_F(IqaHelper, OnlyItsMetricsNeedPython) {
  const std::string no_python = "PATH=" + test::shell_word(test::bin_dir());
  EXPECT_EQ(run("lq lq --metrics all", no_python), 0) << said();
  EXPECT_EQ(run(both_, no_python), 2);
  EXPECT_THAT(said(), HasSubstr("cannot start python3"));
}

TEST_F(IqaHelper, AFailureCostsOneScoreAndIsNotCached) {
  for (const auto& [fault, code] : {std::pair("death", 1), {"memory", 4}}) {
    ASSERT_EQ(run(both_, stand_in_ + " FAULT=" + fault), code) << said();
    EXPECT_THAT(said(), HasSubstr("error: a: iqa:paired not computed"));
    EXPECT_EQ(results()["clips"][0]["scores"].dump(), R"({"psnr_rgb":"inf"})");
    EXPECT_EQ(results()["clips"][1]["scores"]["iqa:paired"], 48);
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

}  // namespace
}  // namespace oasis::eval
