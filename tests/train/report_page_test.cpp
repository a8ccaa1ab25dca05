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

}  // namespace
}  // namespace oasis::train
