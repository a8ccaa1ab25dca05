#include "eval/bars.h"

#include <cmath>
#include <nlohmann/json.hpp>

#include "eval_fixture.h"
#include "oasis/core/error.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

class BarsTest : public EvalTest {
 protected:
  void SetUp() override {
    // In PSNR, "tiny" gains 1 and 2 dB over "base" on clip x, and 0 and 1 dB on clip y.
    save("base", 1, {30, 0.90, 1}, {20, 0.80, 2});
    save("base", 2, {32, 0.90, 1}, {22, 0.80, 2});
    save("tiny", 1, {31, 0.92, 1.2}, {20, 0.79, 2.2});
    save("tiny", 2, {34, 0.92, 1.2}, {23, 0.82, 2.2});
  }

  void save(const std::string& method, int variant, const std::array<double, 3>& x,
            const std::array<double, 3>& y) const {
    EvaluationResult result;
    result.method = method;
    result.metrics = {{"psnr_y", "PSNR-Y", "dB", "", true, 2},
                      {"ssim_y", "SSIM-Y", "", "", true, 4},
                      {"ewarp", "E*warp", "", "", false, 3}};
    for (const auto& [name, scores] : {std::pair{"x", x}, {"y", y}}) {
      ClipResult clip;
      clip.name = name;
      clip.frames = 2;
      clip.scores = {{"psnr_y", scores[0]}, {"ssim_y", scores[1]}, {"ewarp", scores[2]}};
      result.clips.push_back(clip);
    }
    for (std::size_t i = 0; i < 3; ++i) result.means[result.metrics[i].key] = (x[i] + y[i]) / 2;
    write_file(method + "/set/" + std::to_string(variant) + ".json", to_json(result));
  }

  /// Judges "tiny" against "base" by one bar (a pass criterion), and returns the bar's report.
  nlohmann::json judged(const std::string& bar) const {
    write_file("bars.yaml", "name: small\nsets: [{name: set, about: text, bars: [{" + bar + "}]}]");
    const auto report =
        judge_bars(folder_ / "bars.yaml", folder_ / "base", {folder_ / "tiny"}).json;
    return nlohmann::json::parse(report).at("sets")[0].at("bars")[0];
  }
};

TEST_F(BarsTest, MeansOverVariantsThenClipsAreHeldAgainstEachRule) {
  const auto expect = [&](const std::string& bar, double measured, bool passed) {
    const auto result = judged(bar);
    EXPECT_NEAR(result.at("measured").get<double>(), measured, 1e-9) << bar;
    EXPECT_EQ(result.at("passed"), passed) << bar;
  };
  expect("metric: psnr_y, rule: gain, bar: 1", 1, true);
  expect("metric: psnr_y, rule: gain, bar: 1.01", 1, false);
  expect("metric: ssim_y, rule: every_clip", 0.005, true);
  expect("metric: ewarp, rule: every_clip", -0.2, false);
  expect("metric: ewarp, rule: ratio, bar: 1.1", 3.4 / 3, false);
  expect("metric: ewarp, rule: excess, bar: 0.21", 0.2, true);
  expect("metric: ewarp, rule: limit, bar: 2", 2.2, false);
  EXPECT_EQ(judged("metric: psnr_y, rule: gain, bar: 0.5, goal: 1").at("reaches_goal"), true);
}

TEST_F(BarsTest, WhatWasNotMeasuredIsNotPassed) {
  const auto result = judged("metric: lpips, rule: limit, bar: 1");
  EXPECT_TRUE(result.at("measured").is_null());
  EXPECT_EQ(result.at("passed"), false);
  EXPECT_THROW(judged("metric: psnr_y, rule: best"), Error);
  for (const int variant : {1, 2}) save("tiny", variant, {40, 0.9, 1}, {std::nan(""), 0.8, 2});
  EXPECT_EQ(judged("metric: psnr_y, rule: every_clip").at("passed"), false);
}

TEST_F(BarsTest, ClipsAndVariantsThatOnlyOneSideHasMeetNoBar) {
  const auto expect_all = [&](bool passed) {
    for (const char* rule :
         {"gain, bar: -9", "every_clip", "ratio, bar: 9", "excess, bar: 9", "limit, bar: 99"}) {
      EXPECT_EQ(judged(std::string("metric: psnr_y, rule: ") + rule).at("passed"), passed) << rule;
    }
  };
  expect_all(true);
  for (const std::vector<std::string>& files :
       std::vector<std::vector<std::string>>{{"tiny/set/1.json", "tiny/set/2.json"},
                                             {"tiny/set/2.json"},
                                             {"base/set/2.json"},
                                             {"base/set/1.json", "tiny/set/1.json"}}) {
    SCOPED_TRACE(files.front());
    std::vector<std::string> complete;
    for (const std::string& file : files) {
      complete.push_back(read_file(file));
      EvaluationResult result = read_results(folder_ / file);
      result.clips.pop_back();
      write_file(file, to_json(result));
    }
    expect_all(false);
    for (std::size_t i = 0; i < files.size(); ++i) write_file(files[i], complete[i]);
  }
  std::filesystem::remove(folder_ / "tiny/set/1.json");
  expect_all(false);
}

}  // namespace
}  // namespace oasis::eval
