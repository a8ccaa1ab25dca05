#include "oasis/eval/protocol.h"

#include <gmock/gmock.h>

#include <cmath>
#include <fstream>
#include <limits>

#include "eval_fixture.h"
#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::eval {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST_F(EvalTest, ShippedProtocolsDiffer) {
  const auto dove = load_protocol("dove");
  EXPECT_EQ(dove.align, Align::crop);
  EXPECT_EQ(dove.psnr, metrics::ScoreVariant::pyiqa);
  EXPECT_EQ(dove.ssim_y, metrics::ScoreChannels::y_yiq);
  EXPECT_EQ(dove.ewarp, metrics::EwarpMode::evalcrafter);
  EXPECT_EQ(dove.clipiqa_pairs, 5);
  EXPECT_EQ(dove.decimals, 4);
  const auto plain = load_protocol("plain");
  EXPECT_EQ(plain.align, Align::refuse);
  EXPECT_EQ(plain.psnr, metrics::ScoreVariant::basicsr);
  EXPECT_EQ(plain.clipiqa_pairs, 1);
  EXPECT_EQ(plain.decimals, -1);
}

TEST_F(EvalTest, UnknownProtocolNamesTheKnown) {
  EXPECT_THAT(test::error_of(ExitCode::usage, [] { load_protocol("nosuch"); }),
              HasSubstr("dove, plain"));
  EXPECT_THAT(
      test::error_of(ExitCode::usage, [] { load_protocol("plain", {"frames.align=sideways"}); }),
      testing::StartsWith("protocol setting frames.align=sideways: "));
}

TEST_F(EvalTest, UnknownKeyIsRefusedWithTheNearest) {
  std::string text = test::read_file(configs_folder("protocols") / "plain.yaml");
  text.replace(text.find("centred:"), 8, "centered:");
  write_file("mine.yaml", text);
  EXPECT_THAT(
      test::error_of(ExitCode::usage, [&] { load_protocol((folder_ / "mine.yaml").string()); }),
      HasSubstr("'frames.centred' is missing"));
  text.insert(text.find("centered:"), "centred: false\n  ");
  write_file("mine.yaml", text);
  EXPECT_THAT(
      test::error_of(ExitCode::usage, [&] { load_protocol((folder_ / "mine.yaml").string()); }),
      HasSubstr("did you mean 'centred'?"));
}

TEST_F(EvalTest, WrongValueIsRefusedWithItsLine) {
  std::string text = test::read_file(configs_folder("protocols") / "plain.yaml");
  text.replace(text.find("align: refuse"), 13, "align: squash");
  write_file("mine.yaml", text);
  EXPECT_THAT(
      test::error_of(ExitCode::usage, [&] { load_protocol((folder_ / "mine.yaml").string()); }),
      HasSubstr("mine.yaml:8: align: 'squash' is not one of refuse, crop, resize"));
}

TEST_F(EvalTest, DeviationsAreTheLinesThatDiffer) {
  EXPECT_THAT(deviations(load_protocol("dove", {"frames.border=0"})), ElementsAre());
  const auto used = load_protocol("dove", {"frames.border=4", "ewarp.flow=dis"});
  EXPECT_THAT(deviations(used),
              ElementsAre(HasSubstr("border: 4 pixels"), HasSubstr("E_warp: evalcrafter, flow by "
                                                                   "DIS")));
}

TEST_F(EvalTest, MeansAreRoundedTwice) {
  const int decimals = 4;
  std::vector<double> clips;
  for (const double score : {0.00006, 0.00006, 0.00002}) {
    clips.push_back(mean_score({score}, decimals));
  }
  EXPECT_EQ(mean_score(clips, decimals), 0.0001);
  EXPECT_NEAR(mean_score({0.00006, 0.00006, 0.00002}, -1), 0.0000466667, 1e-9);
  EXPECT_TRUE(std::isnan(mean_score({}, decimals)));
  EXPECT_TRUE(std::isinf(mean_score({1.0, std::numeric_limits<double>::infinity()}, decimals)));
}

TEST_F(EvalTest, MetricsAreChosenByName) {
  EXPECT_THAT(select_metrics("ssim,psnr"), ElementsAre("psnr_rgb", "ssim_y"));
  EXPECT_THAT(test::error_of(ExitCode::usage, [] { select_metrics("pnsr_y"); }),
              HasSubstr("did you mean psnr_y?"));
  EXPECT_THAT(select_metrics("E_warp"), ElementsAre("ewarp"));
  EXPECT_EQ(select_metrics("all"), known_metrics());
}

}  // namespace
}  // namespace oasis::eval
