#include "train/run/training_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>

#include "../eval/page_browser.h"
#include "support/folder_test.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// The only curve on the page of a run whose one value, "loss", is a function of the step.
nlohmann::json curve_of(std::int64_t steps, const std::function<double(std::int64_t)>& loss) {
  const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
  const fs::path output = fs::path(::testing::TempDir()) / test->name();
  fs::remove_all(output);
  {
    TrainingLog log(output, 0);
    for (std::int64_t step = 1; step <= steps; ++step) log.add(step, {{"loss", loss(step)}});
  }
  write_report_page(output);
  std::ifstream stream(output / "report.html", std::ios::binary);
  const std::string page{std::istreambuf_iterator<char>(stream), {}};
  const std::string start = "id=\"data\">";
  const std::size_t begin = page.find(start) + start.size();
  const auto data =
      nlohmann::json::parse(page.substr(begin, page.find("</script>", begin) - begin));
  EXPECT_EQ(data.at("curves").size(), 1U);
  return data.at("curves").at(0);
}

TEST(ReportPage, HoldsEveryStepOfAShortRun) {
  const auto curve = curve_of(300, [](std::int64_t step) { return 3.0 / double(step); });
  EXPECT_EQ(curve.at("name"), "loss");
  ASSERT_EQ(curve.at("values").size(), 300U);
  EXPECT_EQ(curve.at("steps").at(299), 300);
  EXPECT_NEAR(curve.at("values").at(299).get<double>(), 0.01, 1e-6);
}

TEST(ReportPage, HoldsMeansOfALongRun) {
  const auto curve = curve_of(20000, [](std::int64_t step) { return double(step % 2); });
  ASSERT_EQ(curve.at("values").size(), 2000U);
  EXPECT_EQ(curve.at("steps").at(1999), 20000);
  for (const auto& value : curve.at("values")) ASSERT_EQ(value, 0.5);
}

TEST(ReportPage, LeavesOutWhatIsNotFinite) {
  const double infinity = std::numeric_limits<double>::infinity();
  const auto curve = curve_of(9, [&](std::int64_t step) { return step % 3 == 0 ? infinity : 1.0; });
  EXPECT_EQ(curve.at("values").dump(), "[1.0,1.0,null,1.0,1.0,null,1.0,1.0,null]");
}

using ReportInBrowser = test::FolderTest;

TEST_F(ReportInBrowser, ShowsScoresFirstThenChangingCurvesThenSettings) {
  const auto browser = page_browser::find();
  if (!browser && page_browser::is_optional()) GTEST_SKIP() << page_browser::kNoBrowser;
  {
    TrainingLog log(folder_, 0);
    log.add(0, {{"evaluation/set/psnr_rgb", 5}});
    for (int step = 1; step <= 100; ++step) {
      log.add(step, {{"loss", 101 - step}, {"grad_norm", step % 2}, {"rate", 0.5}});
      if (step % 50 != 0) continue;
      log.add(step, {{"evaluation/set/psnr_rgb", 25 + step / 50}, {"validation/psnr_y", step}});
    }
  }
  fs::create_directories(folder_ / "evaluation/bicubic");
  std::ofstream(folder_ / "evaluation/bicubic/set.json") << R"({"means": {"psnr_rgb": 24}})";
  update_run_record(folder_, [](RunRecord& record) { record.config = "optimizer: {lr: 0.5}"; });
  write_report_page(folder_);
  std::ofstream(folder_ / "report.html", std::ios::app) << R"js(<script>
    const texts = (selector) => [...document.querySelectorAll(selector)].map((item) => item.innerText.trim()).join();
    Object.assign(document.documentElement.dataset, { sections: texts('h2'), plots: texts('.plot .name'),
      row: texts('#test-sets tbody tr > *'), axis: texts('#test-sets .ylabels span'), lines: texts('#test-sets .key'),
      loss: texts('#loss .read > span'), settings: texts('#settings dl > *') });
  </script>)js";
  const auto visit = page_browser::visit(browser.value_or("chromium"), folder_ / "report.html", {}, folder_);
  EXPECT_EQ(visit.data("error"), "");
  EXPECT_EQ(visit.data("sections"), "Test sets,Loss,Validation crops,Other curves,Settings");
  EXPECT_EQ(visit.data("plots"), "evaluation/set/psnr_rgb,loss,validation/psnr_y,grad_norm");
  EXPECT_EQ(visit.data("row"), "set/psnr_rgb,5.00,27.00,24.00,100");
  EXPECT_EQ(visit.data("axis"), "24,25,26,27") << "step 0 would flatten the curve";
  EXPECT_EQ(visit.data("lines"), "bicubic 24.00");
  EXPECT_EQ(visit.data("loss"), "last 1.0000,smoothed 2.0000");
  EXPECT_EQ(visit.data("settings"), "optimizer.lr,0.5");
}

}  // namespace
}  // namespace oasis::train
