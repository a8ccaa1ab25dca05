// Without RAFT, the default metrics use DIS flow, and everything that a user reads says so.
#include "eval_shell.h"

namespace oasis::eval {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class DisFallback : public EvalShell {};

TEST_F(DisFallback, TheTextAndTheReportDescribeTheComputedFlow) {
  pattern("a.mp4", "64x64", 2);
  std::filesystem::create_directory(folder_ / "empty");
  const auto names_dis = AllOf(HasSubstr("E_warp: lai, DIS flow"), Not(HasSubstr("RAFT flow")));
  for (const std::string weights : {"--weights empty", ""}) {
    ASSERT_EQ(run("a.mp4 a.mp4 --html r.html " + weights, "OASIS_MODELS_DIR=empty"), 0) << said();
    EXPECT_THAT(said(), AllOf(names_dis, Not(ContainsRegex("ewarp[^\n]*not computed"))));
    EXPECT_THAT(read_file("r.html"), names_dis);
  }
  EXPECT_THAT(said(), ContainsRegex("not comparable[^\n]*oasis-models get [^\n]*raft"));
  ASSERT_EQ(run("a.mp4 a.mp4 --metrics psnr,ewarp", "OASIS_MODELS_DIR=empty"), 1) << said();
  EXPECT_THAT(said(), HasSubstr("ewarp: not computed"));
  EXPECT_TRUE(results()["means"].contains("psnr_rgb"));
  EXPECT_EQ(run("a.mp4 a.mp4 --metrics psnr,ewarp --flow dis", "OASIS_MODELS_DIR=empty"), 0);
  EXPECT_EQ(run("a.mp4 --metrics edges,lpips", "OASIS_MODELS_DIR=empty"), 0)
      << "without a reference, LPIPS needs no weights";
}

}  // namespace
}  // namespace oasis::eval
